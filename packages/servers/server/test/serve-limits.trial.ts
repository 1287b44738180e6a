import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import { freePort, temporaryFolder } from "@coterie/test-support";
import test from "ava";

/** Starts `serve` through a shell script, in which `"$@"` is the command. Resolves once the node is ready or has ended. */
async function serve(t, script, prepare = (_) => {}) {
  const port = await freePort();
  const main = join(import.meta.dirname, "../src/main.ts");
  const command = [
    process.execPath,
    "--conditions=@coterie/source",
    main,
    "serve",
    "--http",
    `127.0.0.1:${port}`,
  ];
  const env = { ...process.env, COTERIE_DATA: join(temporaryFolder(t), "data") };
  const node = spawn("sh", ["-c", script, "sh", ...command], { env });
  const ended = once(node, "exit");
  t.teardown(() => node.kill() && ended);
  prepare(node);
  const url = `http://127.0.0.1:${port}`;
  while (node.exitCode === null && !(await fetch(`${url}/readyz`).catch(() => {}))?.ok) await sleep(50);
  return { node, port, url };
}

const onLinux = test.serial.runIf(process.platform === "linux");

onLinux("serve goes on if its log has no reader or no room", async (t) => {
  for (const script of ['exec "$@"', 'exec "$@" 2> /dev/full'])
    t.is((await serve(t, script, ({ stderr }) => stderr.destroy())).node.exitCode, null);
});

onLinux("serve keeps descriptors for its files, however many connections arrive", async (t) => {
  const { node, port, url } = await serve(t, 'ulimit -n 200; exec "$@"');
  await using client = await openCluster({ url });
  let log = "";
  node.stderr.on("data", (chunk) => (log += chunk));
  const sockets = Array.from({ length: 250 }, () => connect(port, "127.0.0.1").on("error", () => {}));
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
  });
  await Promise.race(sockets.map((socket) => new Promise((resolve) => socket.resume().on("close", resolve))));
  const store = await client.store({ timeoutMs: 15_000 });
  await store.put("a", "1");
  t.regex(log, /refuses further connections/);
  t.like(await store.get("a"), { value: "1" });
});
