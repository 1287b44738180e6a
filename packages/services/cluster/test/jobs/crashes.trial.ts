// Real workers are killed again and again, and then get a job that kills them. LEASE_MS=10000 runs this with the default lease.
import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

const leaseMs = Number(process.env.LEASE_MS ?? 3_000);

/** A worker that starts again whenever it has died. `call` is repeated in the next process if the worker dies first. */
function supervised(t, place) {
  const worker = { deaths: 0 };
  const start = () => {
    const child = fork(new URL("../programs/crashes-program.ts", import.meta.url), [place, leaseMs], {
      execArgv: ["--conditions=@coterie/source", "--no-warnings"],
    });
    const died = once(child, "exit").then(() => {
      worker.deaths++;
      if (!worker.isOver) start();
    });
    const answer = () => Promise.race([once(child, "message"), died]);
    const ready = answer();
    worker.kill = () => child.kill("SIGKILL") && died;
    worker.call = async (...call) => {
      await ready;
      child.send(call, () => {});
      const answered = await answer();
      return answered ? answered[0].result : worker.call(...call);
    };
  };
  start();
  t.teardown(() => Object.assign(worker, { isOver: true }).kill());
  return worker;
}

async function survive(t, workers, expiryMs) {
  t.timeout(600_000);
  const call = (...args) => workers[0].call(...args);
  const until = async (name, isDone) => {
    while (!isDone(await call("counts", name))) await sleep(100);
  };
  for (const name of ["long", "parent", "long", "parent", "long"]) await call("add", name, null);
  await until("long", ({ running }) => running === 5);
  const waits = [];
  for (let kills = 0; kills < 5; kills++) {
    await call("addAll", Array(10).fill({ name: "short", input: null }));
    await workers[kills % workers.length].kill();
    await sleep(expiryMs);
    await call("counts", "short");
    const began = performance.now();
    await call("run", "short", null);
    waits.push(Math.round(performance.now() - began));
    await until("parent", ({ running }) => running === 2);
  }
  await call("add", "poison", null, { id: "poison" });
  await until("poison", ({ failed }) => failed === 1);
  for (const worker of workers) await worker.call("end");
  for (const name of ["parent", "long", "short"]) {
    await until(name, ({ running, waiting }) => running + waiting === 0);
    t.like(await call("counts", name), { failed: 0, delayed: 0 }, name);
  }
  const crashes = workers.reduce((sum, { deaths }) => sum + deaths, -5);
  t.true(crashes >= 5 && crashes <= 12, `${crashes} crashes`);
  t.log(`A short job took ${waits.join(", ")} ms. The guilty job caused ${crashes} crashes.`);
}

test("a single process ends all jobs, and parks only the job that kills it", async (t) => {
  const folder = temporaryFolder(t);
  await survive(t, [supervised(t, folder)], 0);
});

test("two workers end all jobs, and park only the job that kills them", async (t) => {
  const cluster = await openCluster({ inMemory: true, log() {} });
  const server = createServer().on("upgrade", (...given) => cluster.upgrade(...given));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => cluster.close().then(() => void server.close()));
  const url = `http://127.0.0.1:${server.address().port}`;
  await survive(t, [supervised(t, url), supervised(t, url)], leaseMs + 100);
});
