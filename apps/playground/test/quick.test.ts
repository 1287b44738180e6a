import "./failure.cases.ts";
import "./faults.cases.ts";
import "./stories.cases.ts";
