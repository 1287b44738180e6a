// Tests that start processes of their own.
import "./planted.cases.ts";
import "./rights.cases.ts";
import "./stopped-holder.cases.ts";
