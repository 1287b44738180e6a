// A thread that ends its process when the process has used too much processor time. No timer fires in an endless loop.
import { workerData } from "node:worker_threads";

/** The processor time in milliseconds at which the process ends; 0 for no limit. */
const deadline = workerData as Int32Array;

setInterval(() => {
  const limit = Atomics.load(deadline, 0);
  const { user, system } = process.cpuUsage();
  if (limit > 0 && (user + system) / 1000 > limit) process.kill(process.pid, "SIGKILL");
}, 200);
