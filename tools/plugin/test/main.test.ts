import "./app.cases.ts";
import "./package.cases.ts";
