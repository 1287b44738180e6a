import "./stack-suite.cases.ts";
import "./stack-folders.cases.ts";
import "./stack-groups.cases.ts";
import "./shards-suite.cases.ts";
