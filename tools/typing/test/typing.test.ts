import "./check.cases.ts";
