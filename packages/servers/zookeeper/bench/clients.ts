import { once } from "node:events";
import { type Figures, load } from "@coterie/bench";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

const data = Buffer.alloc(100, "x");

function call(client: Foreign, method: string, ...args: unknown[]): Promise<unknown> {
  return new Promise((resolve, reject) =>
    client[method](...args, (error: unknown, answer: unknown) => (error ? reject(error) : resolve(answer))),
  );
}

/** Clients of npm node-zookeeper-client, spread over the servers. Each has one connection and one request in flight. */
export class Clients implements Disposable {
  readonly #clients: readonly Foreign[];
  #created = 0;

  private constructor(clients: readonly Foreign[]) {
    this.#clients = clients;
  }

  static async connect(zookeeper: Foreign, addresses: readonly string[], count: number): Promise<Clients> {
    const clients = Array.from({ length: count }, (_, i) =>
      zookeeper.default.createClient(addresses[i % addresses.length], { sessionTimeout: 30_000 }),
    );
    await Promise.all(
      clients.map(async (client) => {
        client.connect();
        await once(client, "connected", { signal: AbortSignal.timeout(60_000) });
      }),
    );
    await call(clients[0], "create", "/bench", data);
    return new Clients(clients);
  }

  /** The first `count` clients send requests; the others only keep their sessions. */
  load(method: "create" | "getData", count: number, durationMs: number): Promise<Figures> {
    const free = this.#clients.slice(0, count);
    return load(count, durationMs, async () => {
      const client = free.pop();
      await (method === "create"
        ? call(client, "create", `/bench/${this.#created++}`, data)
        : call(client, "getData", "/bench"));
      free.push(client);
    });
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients) client.close();
  }
}
