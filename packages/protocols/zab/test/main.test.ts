// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./core-contract.cases.ts";
import "./elections.cases.ts";
import "./phases.cases.ts";
import "./roles.cases.ts";
import "./search.cases.ts";
import "./wire.cases.ts";
import "./zookeepers-bugs.cases.ts";
import "./former-selves.cases.ts";
