import "./continuous-backup.cases.ts";
import "./exact-arguments.cases.ts";
import "./gateway.cases.ts";
