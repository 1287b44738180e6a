import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import type { ExecutionContext } from "ava";

/** Connected hosts on loopback, each with its own folder. */
export async function hosts(t: ExecutionContext, ids: readonly string[]): Promise<Host[]> {
  const directory = temporaryFolder(t);
  const open = (id: string): Promise<Host> =>
    createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(directory, id) });
  const all = await Promise.all(ids.map(open));
  for (const host of all)
    for (const peer of all) if (peer !== host) host.transport.connect(peer.id, peer.transport.address);
  t.teardown(() => Promise.all(all.map((host) => host[Symbol.asyncDispose]())));
  return all;
}
