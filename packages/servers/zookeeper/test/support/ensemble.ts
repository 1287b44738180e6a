import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createZooKeeper, type ZooKeeper, type ZooKeeperOptions } from "../../src/index.ts";

/** Servers in this process, on loopback, each with its own folder. */
export class Ensemble implements AsyncDisposable {
  readonly addresses: string[] = [];
  readonly #options: Partial<ZooKeeperOptions>;
  readonly #directory: string;
  readonly #ids: readonly string[];
  readonly #hosts: Map<string, Host> = new Map();
  readonly #servers: Map<string, ZooKeeper> = new Map();

  private constructor(directory: string, count: number, options: Partial<ZooKeeperOptions>) {
    this.#directory = directory;
    this.#ids = Array.from({ length: count }, (_, i) => `${i + 1}`);
    this.#options = options;
  }

  static async start(count: number, options: Partial<ZooKeeperOptions> = {}): Promise<Ensemble> {
    const directory = await mkdtemp(join(tmpdir(), "coterie-zookeeper-"));
    const ensemble = new Ensemble(directory, count, options);
    await ensemble.#startAll();
    return ensemble;
  }

  async #startAll(): Promise<void> {
    for (const id of this.#ids) {
      const directory = join(this.#directory, id);
      this.#hosts.set(id, await createHost({ id, listen: "tcp://127.0.0.1:*", directory }));
    }
    for (const [id, host] of this.#hosts)
      for (const [peer, other] of this.#hosts)
        if (peer !== id) host.transport.connect(peer, other.transport.address);
    const servers = await Promise.all(
      [...this.#hosts].map(([, host]) =>
        createZooKeeper(host, { log: createRaft, voters: this.#ids, port: 0, tickMs: 200, ...this.#options }),
      ),
    );
    for (const [i, server] of servers.entries()) {
      this.#servers.set(this.#ids[i]!, server);
      this.addresses[i] = server.address;
    }
  }

  server(index: number): ZooKeeper {
    return this.#servers.get(this.#ids[index]!)!;
  }

  /** Stops a server and its host. */
  async stop(index: number): Promise<void> {
    const id = this.#ids[index]!;
    await this.#servers.get(id)?.[Symbol.asyncDispose]();
    await this.#hosts.get(id)?.[Symbol.asyncDispose]();
    this.#servers.delete(id);
    this.#hosts.delete(id);
  }

  /** Stops a server, and starts it with an empty folder. */
  async loseDisk(index: number): Promise<void> {
    await this.stop(index);
    const id = this.#ids[index]!;
    const directory = join(this.#directory, id);
    await rm(directory, { recursive: true });
    const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory });
    for (const [peer, other] of this.#hosts) {
      host.transport.connect(peer, other.transport.address);
      other.transport.connect(id, host.transport.address);
    }
    this.#hosts.set(id, host);
    const server = await createZooKeeper(host, {
      log: createRaft,
      voters: this.#ids,
      port: 0,
      tickMs: 200,
      ...this.#options,
    });
    this.#servers.set(id, server);
    this.addresses[index] = server.address;
  }

  async restart(): Promise<void> {
    for (const index of this.#ids.keys()) await this.stop(index);
    await this.#startAll();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const index of this.#ids.keys()) await this.stop(index);
    await rm(this.#directory, { recursive: true, force: true });
  }
}
