// The tests of the command line and the HTTP API share one process.
import "./management/definitions.cases.ts";
import "./run/flags.cases.ts";
import "./management/management.cases.ts";
import "./cluster/members.cases.ts";
import "./management/management-api.cases.ts";
import "./management/management-routes.cases.ts";
