// A node or a client with default settings. It answers the calls of its parent process, many at a time.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { openCluster } from "@coterie/cluster";

process.on("disconnect", () => process.exit());
const cluster = await openCluster({ log() {} });
const { store, coordination } = await cluster.services(["store", "coordination"]);
await cluster.ready({ timeoutMs: 60_000 });
const noise = randomBytes(750_000).toString("base64");
let lock: AbortSignal | undefined;

const calls = {
  put: async (key: string, bytes: number, timeoutMs: number) =>
    void (await store.put(key, noise.slice(0, bytes), { timeoutMs })),
  lead: async (to: string) => void (await cluster.transferLeadership({ to, timeoutMs: 20_000 })),
  leader: async () => cluster.status().groups.store?.leader,
  terms: async () => Object.values(cluster.status().groups).reduce((sum, { term }) => sum + term, 0),
  async serveClients() {
    const server = createServer().on("upgrade", (...request) => cluster.upgrade(...request));
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  },
  async lock() {
    lock = await new Promise((resolve, reject) => {
      coordination.withLock("import", ({ signal }) => new Promise(() => resolve(signal))).catch(reject);
    });
  },
  hasLock: async () => lock?.aborted === false,
};

process.on("message", ([id, name, ...args]: [number, keyof typeof calls, ...unknown[]]) =>
  (calls[name] as (...args: unknown[]) => Promise<unknown>)(...args).then(
    (value) => process.send!({ id, value }),
    (error: unknown) => process.send!({ id, error: String(error) }),
  ),
);
process.send!("ready");
