import { join } from "node:path";
import { type Disk, fileDisk } from "@coterie/storage";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { type ClusterHandle, type ClusterOptions, openCluster, recoverCluster } from "../../src/index.ts";
import { recoverOn } from "../../src/recovery/recovery.ts";
import { founders, greeting } from "../support/nodes.ts";

const seedsOf = ({ host }: ClusterHandle): string[] => [host.transport.address];

/** The folders of three voters that have stopped, with a stored value. */
async function stopped(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const directoryOf = (id: string): string => join(folder, id);
  const start = (id: string, options: ClusterOptions = {}): Promise<ClusterHandle> =>
    openCluster({
      id,
      listen: "tcp://127.0.0.1:*",
      directory: directoryOf(id),
      steadyMs: 0,
      log: () => {},
      ...options,
    });
  const first = await start("a");
  const nodes = [first, ...(await Promise.all(["b", "c"].map((id) => start(id, { seeds: seedsOf(first) }))))];
  await (await first.store()).put("greeting", "hello");
  for (const node of nodes.toReversed()) await node.ready();
  t.deepEqual(first.status().groups.store!.voters, founders);
  await Promise.all(nodes.map((node) => node.close({ timeoutMs: 500 })));

  /** Starts a node next to `running`, and returns the line with which it is refused. */
  const refusalOf = async (id: string, running: ClusterHandle): Promise<string> => {
    const { promise, resolve } = Promise.withResolvers<string>();
    const stop = new AbortController();
    const log = (line: string): void => void (line.includes(" refuses ") && resolve(line));
    const starting = start(id, { seeds: seedsOf(running), log, signal: stop.signal }).catch(() => undefined);
    const line = await promise;
    stop.abort();
    await (await starting)?.close();
    return line;
  };
  return { directoryOf, start, refusalOf };
}

test("after an interrupted recovery is repeated, the node refuses old nodes and other survivors, and admits empty ones [slow]", async (t) => {
  const { directoryOf, start, refusalOf } = await stopped(t);
  const files = fileDisk(directoryOf("a"));
  const failing = new Proxy(files, {
    get: (_, name: keyof Disk) =>
      name === "rename" ? () => Promise.reject(new Error("power cut")) : files[name].bind(files),
  });
  await t.throwsAsync(recoverOn(failing, "a", true), { message: /power cut/ });
  await t.throwsAsync(start("a"), { message: /recovery .* was interrupted/ });
  for (const id of ["a", "c"]) await recoverCluster({ directory: directoryOf(id), acceptLoss: true });

  await using a = await start("a");
  t.regex(
    await refusalOf("b", a),
    /cluster of a was recovered, and b belongs to the cluster from before.*empty folders/,
  );
  t.regex(await refusalOf("c", a), /were recovered separately/);
  await using d = await start("d", { seeds: seedsOf(a) });
  t.is(await greeting(d), "hello");
  t.regex(await refusalOf("b", d), /cluster of d was recovered/);
});
