// A worker for crashes.trial.ts. It is a client of the URL in its argument, or else a node on that folder.
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "../../src/index.ts";

const [place, leaseMs] = process.argv.slice(2);
const where = place.startsWith("http:") ? { url: place } : { directory: place };
const cluster = await openCluster({ ...where, queues: { leaseMs: Number(leaseMs) }, log() {} });
const tasks = await cluster.tasks();
// Long jobs end only when the trial says so. A short job that ends before then has not waited for them.
const end = Promise.withResolvers();
const many = { concurrency: 100 };
await tasks.work("long", () => end.promise, many);
await tasks.work("parent", () => tasks.run("long", null, { timeoutMs: 600_000 }), many);
await tasks.work("short", () => sleep(20), many);
await tasks.work("poison", () => process.kill(process.pid, "SIGKILL"));
process.on("disconnect", () => process.exit());
process.on("message", async ([method, ...args]) => {
  process.send({ result: method === "end" ? end.resolve() : await tasks[method](...args) });
});
process.send({});
