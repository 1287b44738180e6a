// Runs the tests with real sockets and disks in one process, because the start of a process takes longer than most of them.
import "./server/connections/access.cases.ts";
import "./server/connections/defaults.cases.ts";
import "./server/connections/handshake.cases.ts";
import "./dependencies.cases.ts";
import "./history/history.cases.ts";
import "./page-size.cases.ts";
import "./server/serve.cases.ts";
