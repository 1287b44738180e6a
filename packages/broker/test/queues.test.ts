import "./queue-policies.cases.ts";
import "./routing.cases.ts";
import "./streams.cases.ts";
