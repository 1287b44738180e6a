import { cp } from "node:fs/promises";
import { join } from "node:path";
import { freePort, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster, recoverCluster } from "../../src/index.ts";
import { founders } from "../support/nodes.ts";

test("new nodes take the identity of a survivor that was recovered from a copy [slow]", async (t) => {
  const root = temporaryFolder(t);
  const seeds = await Promise.all(founders.map(async () => `tcp://127.0.0.1:${await freePort()}`));
  const open = (id, folder, more = {}) =>
    openCluster({
      id,
      directory: join(root, folder),
      listen: seeds[founders.indexOf(id)],
      seeds,
      log() {},
      ...more,
    });
  const write = async (cluster, value) => (await cluster.store()).put("greeting", value);
  const old = await Promise.all(founders.map((id) => open(id, id, { founders })));
  await write(old[0], "first");
  await Promise.all(old.map((node) => node.close({ timeoutMs: 500 })));
  await cp(join(root, "a"), join(root, "copy"), { recursive: true });
  await recoverCluster({ directory: join(root, "copy"), acceptLoss: true });

  await using survivor = await open("a", "copy", { founders });
  await write(survivor, "second");
  await using b = await open("b", "new-b");
  await using c = await open("c", "new-c");
  await until(() => Object.values(c.status().groups).every(({ voters }) => voters.length === 3));
  await survivor.close();
  await write(b, "third");
  await using again = await open("a", "copy", { founders, signal: AbortSignal.timeout(30_000) });
  t.is((await (await again.store()).get("greeting")).value, "third");
});
