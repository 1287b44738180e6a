import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { openCluster } from "@coterie/cluster";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { lock } from "../src/commands/keys/lock.ts";
import { runLocked } from "../src/commands/keys/locked-program.ts";

test.serial("a lock through a gateway belongs to the command, and not to the node [slow]", async (t) => {
  await using cluster = await openCluster({ id: "a", inMemory: true, log() {} });
  const server = createServer(cluster.handle).on("upgrade", cluster.upgrade);
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const coordination = await cluster.coordination();
  const [held, interrupt] = [Promise.withResolvers(), new AbortController()];
  const nodes = [`http://127.0.0.1:${server.address().port}/coterie/v1`];
  const { token } = await cluster.tokens.create({ name: "deploy", scopes: ["all"] });
  const options = { nodes, token, command: [], say: held.resolve, signal: interrupt.signal };
  const locking = lock("x", options);
  await held.promise;
  const { holder } = await t.throwsAsync(lock("x", { ...options, now: true }));
  t.regex(holder, /^deploy\./);
  interrupt.abort();
  t.is(await locking, 0);
  t.deepEqual((await coordination.locks()).locks, []);
});

test.runIf(process.platform === "linux")(
  "a stopped script's command ends before the lock does",
  async (t) => {
    const file = join(temporaryFolder(t), "state");
    const command = `trap 'sleep 0.1; echo ended > "$0"; exit' TERM; echo began > "$0"; for i in $(seq 99); do sleep 0.1; done`;
    const interrupt = new AbortController();
    const script = ["sh", "-c", 'sh -c "$0" "$1" 2> /dev/null; true', command, file];
    const running = runLocked(script, 1, interrupt.signal, new AbortController().signal);
    await until(() => existsSync(file));
    interrupt.abort();
    t.deepEqual([await running, readFileSync(file, "utf8")], [143, "ended\n"]);
  },
);
