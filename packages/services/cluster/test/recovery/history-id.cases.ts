import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { historyId } from "@coterie/store";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { type ClusterHandle, type ClusterOptions, openCluster, recoverCluster } from "../../src/index.ts";

const idOf = async (cluster: ClusterHandle): Promise<string> =>
  historyId({ host: cluster.host, store: await cluster.store() });

async function folders(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const at = (name: string): string => join(folder, name);
  const start = (name: string, options: ClusterOptions = {}): Promise<ClusterHandle> =>
    openCluster({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: at(name),
      steadyMs: 0,
      log: () => {},
      ...options,
    });
  const idAfterStart = async (name: string, options?: ClusterOptions): Promise<string> => {
    await using cluster = await start(name, options);
    const ids = await Promise.all([idOf(cluster), idOf(cluster)]);
    t.is(ids[0], ids[1]);
    return ids[0];
  };
  return { at, start, idAfterStart };
}

test("the history id survives a restart, and changes with each restore of a backup or a copied folder [slow]", async (t) => {
  const { at, start, idAfterStart } = await folders(t);
  const cluster = await start("first");
  const ids = [await idOf(cluster)];
  await writeFile(at("backup"), cluster.backup());
  await cluster.close();
  // The node is a majority, so there is nothing to recover.
  await recoverCluster({ directory: at("first"), acceptLoss: true });
  t.is(await idAfterStart("first"), ids[0]!);
  for (const name of ["1", "2"]) {
    ids.push(await idAfterStart(`restored ${name}`, { restore: at("backup") }));
    await cp(at("first"), at(`copy ${name}`), { recursive: true });
    ids.push(await idAfterStart(`copy ${name}`));
  }
  t.is(new Set(ids).size, 5);
  t.is(await idAfterStart("restored 2", { restore: at("backup") }), ids[3]!);
  t.is(await idAfterStart("copy 2"), ids[4]!);
});

test("a node that joins has the same history id, until it is recovered as the only survivor [slow]", async (t) => {
  const { at, start, idAfterStart } = await folders(t);
  const first = await start("a");
  const id = await idOf(first);
  const second = await start("b", { id: "b", seeds: [first.host.transport.address] });
  await second.ready();
  t.is(await idOf(second), id);
  await Promise.all([first, second].map((node) => node.close({ timeoutMs: 500 })));
  await recoverCluster({ directory: at("b"), acceptLoss: true });
  t.not(await idAfterStart("b", { id: "b" }), id);
});
