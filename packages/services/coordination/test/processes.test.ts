// Tests that start processes of their own.
import "./rights.cases.ts";
import "./stopped-holder.cases.ts";
