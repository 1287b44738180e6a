// Loaded into every process of the suite, so that none is left behind if the test runner is killed.
import { isMainThread } from "node:worker_threads";

if (isMainThread)
  process.stdin
    .on("end", () => process.kill(process.pid, "SIGKILL"))
    .resume()
    .unref();
