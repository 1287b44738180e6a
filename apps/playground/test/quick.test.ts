import "./failure.cases.ts";
import "./faults.cases.ts";
import "./links.cases.ts";
import "./stories.cases.ts";
