// When a script that uses queues as a client exits, and when it does not.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

const cluster = await openCluster({ inMemory: true, log() {} });
const queues = await cluster.queues();
const server = createServer().on("upgrade", (...given) => cluster.upgrade(...given));
await once(server.listen(0, "127.0.0.1"), "listening");
test.after.always(() => cluster.close().then(() => void server.close()));

/** Runs a script that has opened a queue. By default, its lease is so long that nothing happens because it ends. */
function run(t, name, body, leaseMs = 3_600_000) {
  const script = `
    import { openCluster } from ${JSON.stringify(import.meta.resolve("../../src/index.ts"))};
    const url = "http://127.0.0.1:${server.address().port}";
    const cluster = await openCluster({ url, queues: { leaseMs: ${leaseMs} } });
    const queues = await cluster.queues();
    const queue = await queues.open("${name}", { bytesMax: 400 });
    ${body}`;
  const options = ["--conditions=@coterie/source", "--input-type=module", "--eval", script];
  const child = spawn(process.execPath, options, { stdio: ["ignore", "pipe", "inherit"] });
  t.teardown(() => child.kill("SIGKILL"));
  t.timeout(120_000);
  const exit = once(child, "exit").then(([code]) => code);
  /** Whether the script still runs a while after it has printed something. */
  const stays = once(child.stdout, "data").then(() => Promise.race([exit, sleep(1_500, true)]));
  return { child, exit, stays, queue: queues.existing(name) };
}

test.serial("a script exits by itself, but only after its acknowledgement has arrived", async (t) => {
  const { exit, queue } = run(
    t,
    "used",
    `queues.onChange(() => {});
    queues.onUnserved(() => {});
    await queue.get({ timeoutMs: 50 }).catch(() => {});
    await queue.put("x");
    void (await queue.get()).acknowledge();`,
  );
  t.is(await exit, 0);
  t.like(await queue.counts(), { acknowledged: 1, consumers: 0 });
});

test.serial("a script stays while it waits for room, and while it has a consumer", async (t) => {
  const putting = run(t, "full", `await queue.put(1); queue.put(2, { timeoutMs: 60_000 }); console.log();`);
  const working = run(
    t,
    "work",
    "const consumer = queue.notify(() => void consumer.close()); console.log();",
  );
  t.deepEqual([await putting.stays, await working.stays], [true, true]);
  await Promise.all([putting.queue.purge(), working.queue.put("x")]);
  t.deepEqual([await putting.exit, await working.exit], [0, 0]);
  t.like([await putting.queue.counts(), await working.queue.counts()], [{ put: 2 }, { acknowledged: 1 }]);
});

test.serial(
  "a client that closes gives its message back at once, and a killed one when its lease ends",
  async (t) => {
    const take = `await queue.put("x"); await queue.get();`;
    const closing = run(t, "closed", `${take} await cluster.close({ timeoutMs: 2_000 }); process.exit();`);
    t.is(await closing.exit, 0);
    t.like(await closing.queue.list(), { messages: [{ state: "ready", attempt: 1, failures: 0 }] });
    const killed = run(t, "killed", `${take} console.log();`, 10_000);
    t.true(await killed.stays);
    killed.child.kill("SIGKILL");
    t.like(await killed.queue.get(), { attempt: 2, failures: 0 });
  },
);
