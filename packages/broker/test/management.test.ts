// The tests of the command line and the HTTP API share one process.
import "./flags.cases.ts";
