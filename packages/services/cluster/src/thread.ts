// The entry of the worker thread in which the option `thread` runs a node. Importing it anywhere else does nothing.
import { parentPort, workerData } from "node:worker_threads";
import { runNode } from "./thread/run-node.ts";

if (parentPort && workerData?.nodeOptions) void runNode(parentPort, workerData);
