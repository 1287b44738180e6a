// When a script that uses coordination as a client exits, and when it does not.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

const cluster = await openCluster({ inMemory: true, log() {} });
const coordination = await cluster.coordination();
const server = createServer().on("upgrade", (...given) => cluster.upgrade(...given));
await once(server.listen(0, "127.0.0.1"), "listening");
test.after.always(() => cluster.close().then(() => void server.close()));

/** Runs a script with a lease so long that nothing in these tests happens because it ends. */
function run(t, body) {
  const script = `
    import { openCluster } from ${JSON.stringify(import.meta.resolve("../../src/index.ts"))};
    const url = "http://127.0.0.1:${server.address().port}";
    const cluster = await openCluster({ url, coordination: { leaseMs: 3_600_000 } });
    const node = await cluster.coordination();
    const untilAborted = ({ signal }) => new Promise((end) => signal.addEventListener("abort", end));
    ${body}`;
  const options = ["--conditions=@coterie/source", "--input-type=module", "--eval", script];
  const child = spawn(process.execPath, options, { stdio: ["ignore", "pipe", "inherit"] });
  t.teardown(() => child.kill("SIGKILL"));
  t.timeout(120_000);
  const exit = once(child, "exit").then(([code]) => code);
  /** Whether the script still runs a while after it has printed something. */
  const stays = once(child.stdout, "data").then(() => Promise.race([exit, sleep(1_500, true)]));
  return { exit, stays };
}

test.serial(
  "a script that has used a lock, a barrier, a cache, a name and a watch exits by itself",
  async (t) => {
    const { exit } = run(
      t,
      `await node.withLock("used", () => {});
    await node.barrier("alone", 1);
    await node.files.cache("/cached").read("/cached");
    await (await node.names.register("script", ""))[Symbol.asyncDispose]();
    await node.files.write("/barriers", "", { ephemeral: true }).catch(() => {});
    for await (const _ of node.files.watch("/barriers", { from: 0 })) break;`,
    );
    t.is(await exit, 0);
  },
);

test.serial("a script stays while it waits for a lock and while it holds it", async (t) => {
  const release = await new Promise((held) => coordination.withLock("wanted", () => new Promise(held)));
  const { exit, stays } = run(t, `node.withLock("wanted", untilAborted).catch(() => {}); console.log();`);
  t.true(await stays);
  release();
  t.true(await Promise.race([exit, sleep(1_500, true)]));
  const { sessions } = (await coordination.locks()).locks.find(({ name }) => name === "wanted");
  t.true(await coordination.endSession(sessions[0]));
  t.is(await exit, 0);
});

test.serial("a script stays while it has a name, and while it reads a watch", async (t) => {
  const named = run(t, `await node.names.register("web", ""); console.log();`);
  const watching = run(
    t,
    `console.log(); for await (const _ of node.files.watch("/news", { from: 0 })) break;`,
  );
  t.deepEqual([await named.stays, await watching.stays], [true, true]);
  await coordination.files.write("/news", "");
  t.is(await watching.exit, 0);
});

test.serial("a client that closes releases its lock at once", async (t) => {
  const { exit } = run(
    t,
    `await new Promise((held) => node.withLock("closed", (lock) => untilAborted(lock, held())).catch(() => {}));
    await node.files.write("/up", "", { ephemeral: true });
    await cluster.close();
    process.exit();`,
  );
  t.is(await exit, 0);
  t.is(await coordination.withLock("closed", () => coordination.files.read("/up"), { timeoutMs: 0 }), null);
});
