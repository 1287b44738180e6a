import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { openCluster, recoverCluster } from "../../src/index.ts";
import { founders, greeting } from "../support/nodes.ts";

/** Starts nodes that all have the address of `b` as their seed. If one node refuses another, all starts fail. */
async function starter(t) {
  const seed = `tcp://127.0.0.1:${await freePort()}`;
  const refusal = new AbortController();
  const log = (line) => line.includes(" refuses ") && refusal.abort(new Error(line));
  return async (id, options) => {
    const common = { id, seeds: [seed], log, signal: refusal.signal, ...(id === "b" && { listen: seed }) };
    const node = await openCluster({ inMemory: !options.directory, ...common, ...options });
    t.teardown(() => node.close());
    return node;
  };
}

for (const [what, settings] of [
  ["without founders", {}],
  ["that are still founders", { founders }],
])
  test(`emptied nodes ${what} join a recovered node, although they meet each other first [slow]`, async (t) => {
    const start = await starter(t);
    const folder = temporaryFolder(t);
    const directory = join(folder, "a");
    const old = await Promise.all(founders.map((id) => start(id, { founders, directory: join(folder, id) })));
    await (await old[0].store()).put("greeting", "hello");
    await Promise.all(old.map((node) => node.close()));
    await recoverCluster({ directory, acceptLoss: true });

    const emptied = [start("b", settings), start("c", settings)];
    const survivor = sleep(1_000).then(() => start("a", { directory }));
    for (const node of await Promise.all([...emptied, survivor])) t.is(await greeting(node), "hello");
  });
