import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Configuration } from "./configuration.ts";
import { Node } from "./node.ts";
import { repeatFor, until, Violation } from "./waiting.ts";

export async function occupy(port: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy()).listen(port, "127.0.0.1");
  await once(server, "listening");
  return server;
}

/**
 * Reserves 100 ports against other runs of this suite, by listening on the first. They are below the range from which systems
 * choose ports, so nothing takes the port of a stopped node.
 */
async function reservePorts(): Promise<{ first: number; reservation: Server }> {
  for (let tries = 0; tries < 100; tries++) {
    const first = 20_000 + 100 * randomInt(120);
    const attempts = await Promise.allSettled(Array.from({ length: 100 }, (_, i) => occupy(first + i)));
    const servers = attempts.flatMap((attempt) => (attempt.status === "fulfilled" ? [attempt.value] : []));
    const reservation = servers.length === attempts.length ? servers.shift() : undefined;
    for (const server of servers) server.close();
    if (reservation) return { first, reservation };
  }
  throw new Error("There are no 100 free ports in a row between 20000 and 32000.");
}

/** Resolves with whether `work` succeeds. */
export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    (error) => (error instanceof Violation ? Promise.reject(error) : false),
  );

/** The nodes of one cluster, and the writes that it has acknowledged. */
export class Cluster {
  readonly configuration: Configuration;
  /** The nodes that should be members, oldest first. */
  members: Node[] = [];
  readonly #all: Node[] = [];
  readonly #acknowledged: string[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "coterie-nodes-"));
  readonly #ports: Awaited<ReturnType<typeof reservePorts>>;
  #writes = 0;

  /** Prepares three founders, and starts none. */
  static async create(configuration: Configuration): Promise<Cluster> {
    return new Cluster(configuration, await reservePorts());
  }

  private constructor(configuration: Configuration, ports: Awaited<ReturnType<typeof reservePorts>>) {
    this.configuration = configuration;
    this.#ports = ports;
    const founders = [1, 2, 3].map(() => this.#newNode(false));
    for (const node of founders) node.peers = founders;
    this.members = [...founders];
  }

  #newNode(joins: boolean): Node {
    const number = this.#all.length + 1;
    const port = this.#ports.first + 5 * number;
    this.#all.push(new Node(this.configuration, String(100 + number), this.#folder, port, joins));
    return this.#all.at(-1)!;
  }

  /** Prepares a node that will join the present members. */
  newMember(): Node {
    const node = this.#newNode(true);
    this.members.push(node);
    node.peers = [...this.members];
    return node;
  }

  others(node: Node): Node[] {
    return this.members.filter((other) => other !== node);
  }

  /** Starts the members that are not running, and waits until all are ready. */
  async startAll(): Promise<void> {
    for (const node of this.members) if (!node.isRunning) node.start();
    for (const node of this.members) await node.ready();
  }

  async leader(): Promise<Node> {
    let leader: Node | undefined;
    await until("a node says that it leads", async () => {
      for (const node of this.members) if (await this.configuration.isLeader(node)) leader = node;
      return leader !== undefined;
    });
    return leader!;
  }

  async #tryWrite(node: Node): Promise<string> {
    const value = `value-${++this.#writes}-of-the-contract`;
    await this.configuration.write(node, value);
    this.#acknowledged.push(value);
    return value;
  }

  /** Resolves with a new value that the node has acknowledged. */
  async write(node: Node, when = ""): Promise<string> {
    await until(`${node.name} accepts a write ${when}`.trim(), () => this.#tryWrite(node));
    return this.#acknowledged.at(-1)!;
  }

  /** The first answer of each node must have every acknowledged write. */
  async expectAllWrites(nodes: readonly Node[] = this.members): Promise<void> {
    for (const node of nodes)
      await until(`${node.name} serves all writes`, async () => {
        node.checkRunning();
        const values = await this.configuration.read(node);
        const missing = this.#acknowledged.filter((value) => !values.includes(value));
        if (missing.length > 0) throw new Violation(`It lacks ${missing.join(", ")}.`);
      });
  }

  /** Waits until every member reports that exactly the members are the voters. */
  async expectVoters(): Promise<void> {
    const wanted = this.members.map(({ name }) => name).join();
    for (const node of this.members)
      await until(`${node.name} lists the voters ${wanted}`, async () => {
        node.checkRunning();
        const voters = (await this.configuration.voters(node)).sort().join();
        if (voters !== wanted) throw new Error(`It lists ${voters}.`);
      });
  }

  /** Of three voters, two can only write if both vote. A node that is ready has promised that another node may stop. */
  async expectVote(node: Node): Promise<void> {
    await node.ready();
    await this.expectVoters();
    const [stopped] = this.others(node);
    await stopped.stop();
    await this.write(node, `while ${stopped.name} is stopped`);
    await this.startAll();
  }

  /** Waits until the nodes have started, and then watches that they neither become ready nor accept a write. */
  async expectNoService(nodes: readonly Node[], when: string): Promise<void> {
    const began = performance.now();
    for (const node of nodes)
      await until(`${node.name} is live, or logs that it waits`, () =>
        /\bwait/i.test(node.run!.output) ? true : node.probe("/livez"),
      );
    // The nodes must have time for an election. A slow start shows that the machine is busy.
    const watchMs = Math.max(3_000, performance.now() - began);
    const refuse = (what: string, attempt: (node: Node) => Promise<unknown>) =>
      nodes.map((node) =>
        repeatFor(watchMs, async () => {
          if (await succeeds(attempt(node))) throw new Violation(`${node.name} ${what} ${when}.`);
        }),
      );
    await Promise.all([
      ...refuse("is ready", (node) => node.probe("/readyz")),
      ...refuse("accepts a write", (node) => this.#tryWrite(node)),
    ]);
  }

  /** The last lines of each node. */
  logs(): string {
    const tail = ({ name, log }: Node) => log.slice(-30).map((line) => `${name} ${line.slice(0, 500)}`);
    return this.#all.flatMap(tail).join("\n");
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map((node) => node.kill()));
    this.#ports.reservation.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
