import { equal } from "node:assert/strict";
import { createMembership } from "@coterie/gossip";
import { type Clock, type Host, withHost, withTransport } from "@coterie/host";
import { defineObject } from "@coterie/objects";
import { defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import { World } from "@coterie/simulation";
import { openClient } from "../../src/client/connect.ts";
import type { ClusterHandle } from "../../src/index.ts";
import { inStep } from "../../src/node/aligned-clock.ts";
import type { ClusterNode } from "../../src/node/cluster-node.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { founders, together } from "./nodes.ts";
import { loggerInto } from "./token-clients.ts";

/**
 * Entries, syncs and log bytes are those of one node. The others are those of the whole cluster. A packet is all that one node
 * sends to another at one instant. Timers are the wake-ups that nodes and clients ask of their clocks.
 */
export const columns = [
  "entries",
  "syncs",
  "reads",
  "client calls",
  "log bytes",
  "packets",
  "timers",
] as const;
export type Cost = Record<(typeof columns)[number], number>;

/** Starts a program's workers, and returns its call. Each call gets a new number. */
type Operation = (cluster: ClusterHandle) => Promise<(n: number) => Promise<unknown>>;

const text = "x".repeat(100);
const token = "9f2c41d7e08b6a35c7d1";
const types = {
  counter: defineObject({ initial: { count: 0 }, methods: { add: ({ state }) => ++state.count } }),
  threeSteps: defineWorkflow({
    async run(run, input: number) {
      const first = await run.step("first", () => input + 1);
      const second = await run.step("second", () => first + 1);
      return run.step("third", () => second + 1);
    },
  }),
};

/** The same work as in the benchmark `deployed`. */
export const operations: Readonly<Record<string, Operation>> = {
  async put(cluster) {
    const store = await cluster.store();
    return (n) => store.put(`key/${n}`, text);
  },
  async get(cluster) {
    const store = await cluster.store();
    await store.put("key", text);
    return async () => equal((await store.get("key"))?.value, text);
  },
  async add(cluster) {
    const tasks = await cluster.tasks();
    return (n) => tasks.add("waiting", { n, text });
  },
  async job(cluster) {
    const tasks = await cluster.tasks();
    await tasks.work("job", ({ input }) => (input as { n: number }).n + 1, { concurrency: 64 });
    return async (n) => equal(await tasks.run("job", { n, text }), n + 1);
  },
  async lock(cluster) {
    const coordination = await cluster.coordination();
    return (n) => coordination.withLock(`lock-${n % 64}`, () => {});
  },
  async object(cluster) {
    const objects = await cluster.objects(types);
    const add = (n: number) => objects.get("counter", `${n % 64}`).add();
    await Promise.all(Array.from({ length: 64 }, (_, n) => add(n)));
    return add;
  },
  async workflow(cluster) {
    const objects = await cluster.objects(types);
    return async (n) => {
      await objects.get("threeSteps", `${n}`).start(n);
      equal(await runsOf(objects).result("threeSteps", `${n}`), n + 3);
    };
  },
};

interface Machine {
  readonly node: ClusterNode;
  /** The node itself, or its client. */
  readonly program: ClusterHandle;
  readonly counts: Pick<Cost, "packets" | "timers">;
}

function counted(host: Host, counts: Machine["counts"]): Host {
  const clock: Clock = {
    now: () => host.clock.now(),
    wall: () => host.clock.wall(),
    wake(at, fn) {
      if (at < Infinity) counts.timers++;
      return host.clock.wake(at, fn);
    },
  };
  const sentAt = new Map<string, number>();
  const transport = withTransport(host.transport, {
    open(name, codec, options) {
      const channel = host.transport.open(name, codec, options);
      const send = channel.send.bind(channel);
      channel.send = (to, ...rest) => {
        if (to !== host.id && sentAt.get(to) !== clock.now()) counts.packets++;
        sentAt.set(to, clock.now());
        return send(to, ...rest);
      };
      return channel;
    },
  });
  return withHost(host, { clock, transport });
}

async function startMachine(machine: Host, setup: "embedded" | "client"): Promise<Machine> {
  const counts = { packets: 0, timers: 0 };
  const host = inStep(counted(machine, counts));
  const membership = createMembership(host, { seeds: together.seeds });
  const gateway = { tokens: [{ token, scopes: ["all"] }] };
  const node = (await startCluster(host, membership, {
    founders,
    stateFolder: "state",
    gateway,
  })) as ClusterNode;
  if (setup === "embedded") return { node, counts, program: node };
  const dial = async () => {
    const [near, far] = carrierPair(machine.clock, () => 0.2);
    node.gateway.acceptRemote(far, await node.gateway.admit(hashOf(token)), "");
    return near;
  };
  const link = new Link({ clock: host.clock, random: host.random.fork("link"), dial });
  return { node, counts, program: await openClient(link, { logger: loggerInto([]) }) };
}

/** Three simulated nodes with the default settings and their state in files. The program runs in each node, or in a client of each. */
export class CountedCluster implements Disposable {
  readonly #world: World<Machine>;

  private constructor(world: World<Machine>) {
    this.#world = world;
  }

  static async start(setup: "embedded" | "client"): Promise<CountedCluster> {
    // With random delays, the sizes of the batches would depend on the seed.
    const fixed = (minMs: number) => ({ minMs, meanMs: 0 });
    const world = new World<Machine>({
      seed: "costs",
      nodes: founders,
      machines: { stateFiles: {} },
      network: { delay: fixed(0.2) },
      disk: { write: fixed(0.01), sync: fixed(0.5) },
      start: (host) => startMachine(host, setup),
    });
    await world.until(() => founders.every((id) => world.node(id)), 60_000);
    return new CountedCluster(world);
  }

  /** Returns a function that counts the cost of one call, with the callers at each node in turn. */
  async open(operation: Operation): Promise<(callers: number) => Promise<Cost>> {
    const world = this.#world;
    const calls = new Map<string, (n: number) => Promise<unknown>>();
    for (const id of founders)
      calls.set(id, await world.call(id, ({ program }) => operation(program), 60_000));
    let made = 0;
    const load = async (callers: number, rounds: number): Promise<void> => {
      for (const id of founders) {
        const caller = async (): Promise<void> => {
          for (let i = 0; i < rounds; i++) await calls.get(id)!(made++);
        };
        await world.call(id, () => Promise.all(Array.from({ length: callers }, caller)), 60_000);
      }
      // Some work follows the answer.
      await world.runFor(30);
    };
    // The first calls create queues and sessions, and upgrade the groups.
    await load(1, 1);
    await world.runFor(1_000);
    return async (callers) => {
      const [before, first] = [this.#totals(), made];
      await load(callers, callers === 1 ? 8 : 1);
      const cost = this.#totals();
      for (const name of columns) cost[name] = (cost[name] - before[name]) / (made - first);
      return cost;
    };
  }

  #totals(): Cost {
    const machines = founders.map((id) => this.#world.node(id)!);
    const metrics = machines.flatMap(({ node }) => Object.entries(node.metrics()));
    const sum = (names: RegExp): number =>
      metrics.reduce((sum, [name, value]) => sum + (names.test(name) ? value : 0), 0);
    return {
      entries: sum(/^raft_\w+_last_index$/) / founders.length,
      syncs: sum(/^raft_groups_journal_syncs_total$/) / founders.length,
      reads: sum(/^raft_\w+_reads_total$/),
      "client calls": sum(/^gateway_calls_total$/),
      "log bytes": sum(/^raft_groups_journal_bytes_total$/) / founders.length,
      packets: machines.reduce((sum, { counts }) => sum + counts.packets, 0),
      timers: machines.reduce((sum, { counts }) => sum + counts.timers, 0),
    };
  }

  [Symbol.dispose](): void {
    this.#world[Symbol.dispose]();
  }
}
