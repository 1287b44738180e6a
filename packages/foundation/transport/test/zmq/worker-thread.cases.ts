import { spawnSync } from "node:child_process";
import test from "ava";

const worker = new URL("../programs/worker.ts", import.meta.url).href;

// Serial, because it blocks this process.
for (const [sockets, how] of [
  ["libzmq", "exit"],
  ["libzmq", "terminate"],
  ["net", "terminate with open transports"],
])
  test.serial(`a worker thread with ${sockets} that ends by ${how} ends alone [slow]`, (t) => {
    const script = `
      import { Worker } from "node:worker_threads";
      const execArgv = ["--conditions=@coterie/source"];
      const worker = new Worker(new URL(${JSON.stringify(worker)}), { workerData: ${JSON.stringify({ how, sockets })}, execArgv });
      worker.once("message", () => worker.terminate());
      worker.once("exit", () => setTimeout(() => console.log("the process goes on"), 100));
    `;
    const { stdout, stderr, status, signal } = spawnSync(
      process.execPath,
      ["--conditions=@coterie/source", "--input-type=module", "--eval", script],
      { encoding: "utf8", timeout: 120_000 },
    );
    t.deepEqual({ stdout, status, signal }, { stdout: "the process goes on\n", status: 0, signal: null });
    t.is(stderr.includes("dispose of this thread's transports"), sockets === "libzmq");
  });
