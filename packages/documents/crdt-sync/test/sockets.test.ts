// Runs the tests with real sockets and disks in one process, because the start of a process takes longer than most of them.
import "./access.cases.ts";
import "./dependencies.cases.ts";
import "./history.cases.ts";
import "./page-size.cases.ts";
import "./serve.cases.ts";
