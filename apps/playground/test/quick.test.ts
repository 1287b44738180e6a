import "./links.cases.ts";
import "./stories.cases.ts";
