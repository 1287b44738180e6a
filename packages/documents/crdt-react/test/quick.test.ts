import "./fields.cases.ts";
import "./sessions.cases.ts";
import "./store.cases.ts";
import "./values.cases.ts";
