import "./app.cases.ts";
import "./package.cases.ts";
import "./stack-suite.cases.ts";
import "./stack-folders.cases.ts";
import "./stack-groups.cases.ts";
import "./shards-suite.cases.ts";
