import { readTree } from "../../src/import/read-tree.ts";
import { Source } from "../../src/import/source.ts";

/** Everything that a client can read, except ZooKeeper's own nodes. */
export async function readAll(address: string, auths: readonly string[] = []): Promise<unknown[]> {
  using source = await Source.open(address, auths);
  const nodes: unknown[] = [];
  for await (const found of readTree(source))
    nodes.push(...found.nodes.filter(([path]) => !path.startsWith("/zookeeper")));
  return nodes;
}
