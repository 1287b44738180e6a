import { cp } from "node:fs/promises";
import { join } from "node:path";
import { freePort, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster, recoverCluster } from "../../src/index.ts";
import { founders } from "../support/nodes.ts";

const write = async (cluster, value) => (await cluster.store()).put("greeting", value);
const votes = (cluster, id) =>
  Object.values(cluster.status().groups).every(({ voters }) => voters.includes(id));

// The survivor d has joined after the founding, so the first voters in its log do not include it.
for (const survivor of ["a", "d"])
  test(`new nodes take the identity of ${survivor}, which was recovered from a copy [slow]`, async (t) => {
    const root = temporaryFolder(t);
    const ids = [...new Set([...founders, survivor])];
    const seeds = await Promise.all(ids.map(async () => `tcp://127.0.0.1:${await freePort()}`));
    const open = (id, folder, more = {}) =>
      openCluster({
        id,
        directory: join(root, folder),
        listen: seeds[ids.indexOf(id)],
        seeds,
        founders,
        log() {},
        ...more,
      });
    const old = await Promise.all(ids.map((id) => open(id, id)));
    await write(old[0], "first");
    if (survivor === "d") {
      await old[2].leave();
      await until(() => votes(old[3], "d"));
    }
    await Promise.all(old.map((node) => node.close({ timeoutMs: 500 })));
    await cp(join(root, survivor), join(root, "copy"), { recursive: true });
    await recoverCluster({ directory: join(root, "copy"), acceptLoss: true });

    await using first = await open(survivor, "copy");
    await write(first, "second");
    await using b = await open("b", "new-b");
    await using c = await open("c", "new-c");
    await until(() => votes(first, "b") && votes(first, "c") && votes(b, "c") && votes(c, "b"));
    await first.close();
    await write(b, "third");
    await using again = await open(survivor, "copy", { signal: AbortSignal.timeout(30_000) });
    t.is((await (await again.store()).get("greeting")).value, "third");
  });
