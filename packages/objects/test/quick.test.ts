import "./calls.cases.ts";
import "./types.cases.ts";
