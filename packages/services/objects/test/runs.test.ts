import "./oldest-runs.cases.ts";
import "./repair.cases.ts";
import "./search.cases.ts";
import "./definitions.cases.ts";
import "./limits.cases.ts";
import "./streams.cases.ts";
import "./stored-steps.cases.ts";
