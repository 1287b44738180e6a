import "./types.cases.ts";
