import "./continuous-backup.cases.ts";
import "./exact-arguments.cases.ts";
import "./gateway.cases.ts";
import "./installation.cases.ts";
import "./listener-drain.cases.ts";
import "./lock.cases.ts";
import "./outages.cases.ts";
