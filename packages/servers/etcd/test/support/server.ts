import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createStore } from "@coterie/store";
import { type EtcdOptions, type EtcdServer, serveEtcd } from "../../src/index.ts";

/** Starts a server in this process, on loopback, with its own folder. */
export async function startServer(
  options: Partial<EtcdOptions> = {},
): Promise<Pick<EtcdServer, "address"> & AsyncDisposable> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-etcd-"));
  const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  const store = await createStore(host, { log: createRaft, voters: ["a"] });
  const server = await serveEtcd(host, store, { voters: ["a"], port: 0, ...options });
  return {
    address: server.address,
    async [Symbol.asyncDispose]() {
      for (const part of [server, store, host]) await part[Symbol.asyncDispose]();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
