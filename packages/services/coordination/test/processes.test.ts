// Tests that start processes of their own.
import "./rights/rights.cases.ts";
import "./locks/stopped-holder.cases.ts";
