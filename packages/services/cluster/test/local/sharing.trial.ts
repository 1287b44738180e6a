// Real processes that share a folder, or run their node in a thread.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileDisk, readMirroredFile } from "@coterie/storage";
import test from "ava";

const program = join(import.meta.dirname, "../programs/sharing-program.ts");
const newFolder = () => mkdtempSync(join(tmpdir(), "sharing-"));
const startsOn = async (directory) => (await readMirroredFile(fileDisk(directory), "host/identity")).epoch;

/** Resolves once the process has opened the cluster. `run` sends it a function, which gets the cluster and an object to keep things in. */
async function start(t, options, role = "obey") {
  const child = spawn(
    process.execPath,
    ["--conditions=@coterie/source", program, role, JSON.stringify(options)],
    {
      stdio: ["pipe", "pipe", "inherit"],
    },
  );
  t.teardown(() => child.kill("SIGKILL"));
  const exited = once(child, "exit").then(([code]) => code);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value);
  const run = (act) => {
    child.stdin.write(`${JSON.stringify(`return (${act})(cluster, kept)`)}\n`);
    return next();
  };
  const kill = () => child.kill("SIGKILL") && exited;
  const end = () => child.stdin.end() && exited;
  return { first: await next(), run, kill, end };
}

/** Takes the lock and a job with the name of the process, and keeps both until `kept.finish` is called. */
async function hold(cluster, kept) {
  const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);
  const name = `p${process.pid}`;
  const [locked, working, finished] = [1, 2, 3].map(() => Promise.withResolvers());
  const keep =
    (began) =>
    ({ signal }) =>
      began.resolve(signal) ?? finished.promise;
  kept.finish = finished.resolve;
  kept.lock = coordination.withLock(name, keep(locked)).then(
    () => "kept",
    (error) => error.name,
  );
  await tasks.work(name, keep(working));
  await tasks.add(name, null);
  kept.signals = await Promise.all([locked.promise, working.promise]);
  return name;
}

/** The source of a function that waits for the lock and the job of `hold`. */
const take = (name, timeoutMs) => `async (cluster) => {
  const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);
  const job = new Promise((resolve) => tasks.work("${name}", () => resolve("job")));
  const late = new Promise((resolve) => setTimeout(resolve, ${timeoutMs}, "late").unref());
  const lock = coordination.withLock("${name}", () => "lock", { timeoutMs: ${timeoutMs} }).catch(() => "late");
  return Promise.all([lock, Promise.race([job, late])]);
}`;

/** Leases that never end in a trial. */
const longLeases = {
  coordination: { leaseMs: 300_000, timeoutMs: 60_000 },
  queues: { leaseMs: 300_000, timeoutMs: 60_000 },
};

for (const thread of [false, true])
  test.serial(
    `one process takes over from a killed owner and releases what it held, thread: ${thread}`,
    async (t) => {
      const options = { directory: newFolder(), thread, ...longLeases };
      const owner = await start(t, options);
      const others = await Promise.all([start(t, options), start(t, options)]);
      t.deepEqual(
        [owner, ...others].map(({ first }) => first.isNode),
        [!thread, false, false],
      );
      const [name] = await Promise.all([owner, ...others].map(({ run }) => run(hold)));
      await owner.kill();
      // The queue gives the job of a crashed process only to a process that runs no other.
      const fresh = await start(t, options);
      t.deepEqual(await fresh.run(take(name, 60_000)), ["lock", "job"]);
      for (const { run } of others)
        t.deepEqual(
          await run(async (_, kept) => [
            ...kept.signals.map(({ aborted }) => aborted),
            kept.finish() ?? (await kept.lock),
          ]),
          [false, false, "kept"],
        );
      t.is(await startsOn(options.directory), 2);
    },
  );

test.serial("a script ends by itself, also after it has taken over, and the server goes on", async (t) => {
  const options = {
    directory: newFolder(),
    secret: "correct horse battery staple",
    listen: "tcp://127.0.0.1:*",
    seeds: ["tcp://127.0.0.1:1"],
    founders: ["a"],
    id: "a",
  };
  const add = async (cluster) => (await cluster.tasks()).add("mail", null);
  const old = await start(t, options);
  const [client, script] = await Promise.all([start(t, options), start(t, options)]);
  await client.run(add);
  t.is(await client.end(), 0);
  await old.kill();
  await script.run(add);
  const server = await start(t, options);
  t.is(await script.end(), 0);
  t.is(await server.run(async (cluster) => (await (await cluster.tasks()).counts("mail")).waiting), 2);
  t.is(await startsOn(options.directory), 3);
});

test.serial("a reload of four workers of node:cluster loses no request and no job", async (t) => {
  const options = { directory: newFolder() };
  const primary = await start(t, options, "reload");
  const request = (path) =>
    new Promise((resolve) =>
      get({ host: "127.0.0.1", port: primary.first, path, agent: false }, (response) =>
        resolve(response.resume().statusCode),
      ).on("error", ({ code }) => resolve(code)),
    );
  const statuses = new Set();
  let [sent, isDone] = [0, false];
  const load = async (path) => {
    for (; !isDone; await sleep(10)) statuses.add(await request(path()));
  };
  const loads = [load(() => "/ready"), ...[1, 2, 3, 4].map(() => load(() => `/${sent++}`))];
  for (let i = 0; i < 2; i++) t.deepEqual(await primary.run(""), [0, 0, 0, 0]);
  isDone = true;
  await Promise.all(loads);
  t.deepEqual([...statuses], [200]);
  const { run } = await start(t, options);
  const done = async (cluster) =>
    (await Array.fromAsync((await cluster.store()).entries({ prefix: "done/" }))).length;
  for (let i = 0; i < 300 && (await run(done)) < sent; i++) await sleep(200);
  t.is(await run(done), sent);
  t.true((await startsOn(options.directory)) >= 3);
  t.log(`${sent} jobs, ${await startsOn(options.directory)} starts of the node`);
  t.is(await primary.end(), 0);
});

test.serial(
  "with a thread, a blocked application causes no election, and a hung one loses its lock and job",
  async (t) => {
    const optionsOf = (id, seeds) => ({
      id,
      seeds,
      listen: "tcp://127.0.0.1:*",
      directory: newFolder(),
      thread: true,
      steadyMs: 0,
    });
    const first = await start(t, optionsOf("a"));
    const seeds = [await first.run((cluster) => cluster.status().members[0].address)];
    const [second, third] = await Promise.all(["b", "c"].map((id) => start(t, optionsOf(id, seeds))));
    const name = await first.run(hold);
    const groups = async (cluster) =>
      (await cluster.ready()) ??
      Object.values(cluster.status().groups).map(({ leader, term, voters, isChanging }) => ({
        leader,
        term,
        voters: isChanging ? 0 : voters.length,
      }));
    while (!(await first.run(groups)).every(({ voters }) => voters === 3)) await sleep(200);
    await second.run((cluster) => cluster.transferLeadership({ to: "a" }));
    const before = await first.run(groups);
    t.deepEqual(
      before.map(({ leader }) => leader),
      ["a", "a", "a"],
    );
    const block = (ms) =>
      first.run(`() => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms})`);
    const blocked = block(5_000);
    // Idle groups would not notice a missing leader.
    await third.run(async (cluster) => {
      const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);
      for (const until = Date.now() + 5_000; Date.now() < until;)
        await Promise.all([
          tasks.add("other", null),
          coordination.withLock("other", () => {}),
          cluster.ready(),
        ]);
    });
    await blocked;
    t.deepEqual(await first.run(groups), before);
    t.deepEqual(await first.run((_, kept) => kept.signals.map(({ aborted }) => aborted)), [false, false]);
    block(600_000).catch(() => {});
    t.deepEqual(await second.run(take(name, 60_000)), ["lock", "job"]);
    t.deepEqual(await second.run(groups), before);
  },
);

test.serial("a thread that crashes fails its host, and another process takes over", async (t) => {
  const directory = newFolder();
  const thread = join(newFolder(), "thread.mjs");
  const entry = JSON.stringify(new URL("../../src/thread.ts", import.meta.url));
  writeFileSync(
    thread,
    `import ${entry}; new BroadcastChannel("crash").onmessage = () => { throw new Error("planned"); };`,
  );
  const [owner, other] = [await start(t, { directory, thread }), await start(t, { directory })];
  const reason = await owner.run(async ({ host }) => {
    new BroadcastChannel("crash").postMessage(null);
    await new Promise((resolve) => host.failed.addEventListener("abort", resolve));
    return host.failed.reason.message;
  });
  t.is(reason, "The node's thread has failed: planned");
  t.is(await other.run((cluster) => cluster.ready()), null);
});
