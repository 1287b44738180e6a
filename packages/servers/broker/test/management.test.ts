// The tests of the command line and the HTTP API share one process.
import "./definitions.cases.ts";
import "./flags.cases.ts";
import "./management.cases.ts";
import "./members.cases.ts";
import "./management-api.cases.ts";
import "./management-routes.cases.ts";
