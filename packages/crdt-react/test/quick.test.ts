import "./fields.cases.ts";
import "./hooks.cases.ts";
