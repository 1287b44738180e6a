// AVA loads this file before each test file (`ava.config.js`). A simulation has no real deadline, so its process gives way
// whenever another test needs a CPU.
import { constants, getPriority, setPriority } from "node:os";
import { basename } from "node:path";
import test from "ava";
import { isSimulation } from "./failed-files.ts";

/** In these packages, `quick.test.ts` or `main.test.ts` mostly simulates and searches. */
const computing = "broker crdt dht log-engine paxos raft service-kit tasks zab".split(" ");

const { file } = test.meta;
if (
  isSimulation(file) ||
  (/^(quick|main)\.test/.test(basename(file)) && computing.includes(basename(process.cwd())))
)
  setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
