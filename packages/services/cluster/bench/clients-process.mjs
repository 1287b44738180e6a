// One process of the suite `clients`: a node with a gateway, or some clients. It is JavaScript, because stripping types costs memory.
import { once } from "node:events";
import { createServer } from "node:http";
import { openCluster } from "@coterie/cluster";

const value = "x".repeat(100);
/** The store that writes, by the address of its gateway. */
const stores = new Map();

const orders = {
  async serve(port) {
    const cluster = await openCluster();
    await cluster.services(["store", "queues", "coordination"]);
    const server = createServer().on("upgrade", (...request) => cluster.upgrade(...request));
    await once(server.listen({ port, host: "127.0.0.1", backlog: 4_096 }), "listening");
  },
  usage() {
    const { user, system } = process.cpuUsage();
    return { atMs: performance.now(), processorMs: (user + system) / 1_000 };
  },
  memory() {
    globalThis.gc();
    const { rss, heapUsed, external } = process.memoryUsage();
    return { resident: rss / 1e6, used: (heapUsed + external) / 1e6 };
  },
  /** Resolves with puts per second. */
  async put(url, callers, durationMs) {
    const { load } = await import("@coterie/bench/load");
    if (!stores.has(url)) stores.set(url, await (await openCluster({ url })).store());
    const store = stores.get(url);
    return (await load(callers, durationMs, (n) => store.put(`key/${n % 10_000}`, value))).perSecond;
  },
  /** Each client opens the services, writes once, and then does nothing, except perhaps watch a key that never changes. */
  async idle(urls, count, watches) {
    const open = async (i) => {
      const cluster = await openCluster({ url: urls[i % urls.length] });
      const { store } = await cluster.services(["store", "queues", "coordination"]);
      await store.put(`clients/${cluster.host.id}`, "", { timeoutMs: 60_000 });
      if (watches) void store.watch(`quiet/${cluster.host.id}`).next();
    };
    for (let i = 0; i < count; i += 50)
      await Promise.all(Array.from({ length: Math.min(50, count - i) }, (_, j) => open(i + j)));
  },
};

process.on("message", async ([order, ...given]) => process.send((await orders[order](...given)) ?? null));
process.on("disconnect", () => process.exit());
process.send(null);
