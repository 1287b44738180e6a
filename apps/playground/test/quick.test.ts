import "./failure.cases.ts";
import "./links.cases.ts";
import "./stories.cases.ts";
