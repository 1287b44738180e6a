import type { Host, NodeId } from "@coterie/host";
import { jsonCodec, type Stage, type Suite } from "@coterie/simulation";
import { createReplicatedMap, type ReplicatedMap } from "../src/index.ts";

type Node = ReplicatedMap<string>;

const settings = {
  certificateMs: [2_000, 4_000, 30_000, 86_400_000],
  /** `none` and `one` set `dormantCopies`. */
  dormant: ["none", "one", "all"],
  mode: ["push-pull", "push", "pull"],
  bytesPerMs: [30, 100],
  /** What the joining nodes do first. `unlisted`: they know no peers, as when these come from gossip. */
  spares: ["off", "cut off", "unlisted"],
  isFull: [false, false, true],
  restarts: [false, true],
  /** The clock of the spare nodes until they have joined, in lifetimes of a tombstone. */
  clockError: [0, -3, 3],
} as const;
type Drawn = { readonly [Name in keyof typeof settings]: (typeof settings)[Name][number] };

const founders = ["n1", "n2"];
const keys = Array.from({ length: 300 }, (_, i) => `k${i}`);

/**
 * One or two nodes join a map on thin links, while keys are deleted. No other value may be lost, not even one that a spare node
 * wrote long ago or with a wrong clock.
 */
export const suite: Suite<Node> = {
  name: "gossip-map-join",
  nodes: [3, 4],
  settings,
  faults: "nothing",
  // The script starts the nodes and makes the calls.
  calls: 0,
  workload: { draw: () => null, perform: () => undefined },
  node: (): never => {
    throw new Error("gossip-map-join cannot run without its script.");
  },
  script(plan) {
    const drawn = plan.settings as Drawn;
    const run = new JoinRun(drawn);
    const network = { delay: { minMs: 10, meanMs: 1 }, bytesPerMs: drawn.bytesPerMs };
    return {
      machines: [],
      history: [],
      world: { network, start: (host, ids) => run.open(host, ids) },
      run: (stage) => run.run(stage),
    };
  },
};

class JoinRun {
  readonly #drawn: Drawn;
  readonly #dormantMs: number;
  readonly #lifetimeMs: number;
  readonly #live: Set<string> = new Set(keys);
  #hasJoined = false;
  #hasRoom: boolean;
  #loss: string | undefined;

  constructor(drawn: Drawn) {
    this.#drawn = drawn;
    this.#hasRoom = !drawn.isFull;
    this.#dormantMs = drawn.certificateMs * (drawn.certificateMs > 30_000 ? 30 : 1);
    this.#lifetimeMs = drawn.certificateMs + (drawn.dormant === "none" ? 0 : this.#dormantMs);
  }

  async open(host: Host, ids: readonly NodeId[]): Promise<Node> {
    const { certificateMs, dormant, mode, spares } = this.#drawn;
    const known = founders.includes(host.id) ? founders : [host.id];
    const map = await createReplicatedMap<string>(host, {
      peers: spares === "unlisted" ? () => (this.#hasJoined ? ids : known) : ids,
      codec: jsonCodec<string>(),
      mode,
      certificateMs,
      dormantMs: this.#dormantMs,
      ...(dormant !== "all" && { dormantCopies: dormant === "one" ? 1 : 0 }),
      ...(host.id === "n3" && !this.#hasRoom && { entriesMax: 200 }),
      // Rare syncs and rumors keep a month short.
      intervalMs: this.#lifetimeMs / 8,
      rumors: { periodMs: this.#lifetimeMs / 20 },
      treeDepth: 2,
      messageBytesMax: 4_096,
      rumorsMax: 8,
    });
    map.watch(({ key, value }) => {
      if (value === undefined && this.#live.has(key)) this.#loss ??= `${host.id} has dropped ${key}`;
    });
    return map;
  }

  async run(stage: Stage<Node>): Promise<void> {
    const { world } = stage;
    const { spares, restarts, clockError } = this.#drawn;
    const joiners = world.ids.filter((id) => !founders.includes(id));
    const writers = spares === "off" ? [] : joiners;
    const heals = joiners.map((id) =>
      world.partition(
        [id],
        world.ids.filter((other) => other !== id),
      ),
    );
    const restart = (id: NodeId): void => {
      world.crash(id, "process");
      world.start(id);
    };
    if (spares === "off") for (const id of joiners) world.crash(id);
    await world.call("n1", (map) => Promise.all(keys.map((key) => map.set(key, "x".repeat(600)))));
    await this.#expect(stage, "the founders agree", () => world.node("n2")?.size === keys.length);
    for (const id of writers) world.jump(id, clockError * this.#lifetimeMs);
    for (const id of writers)
      await world.call(id, (map) => Promise.all([map.set(id, ""), map.delete("probe")]));
    await this.#work(stage, 10);
    if (restarts) for (const id of writers) restart(id);
    this.#hasJoined = true;
    for (const heal of heals) heal();
    if (spares === "off") for (const id of joiners) world.start(id);
    await this.#work(stage, 3);
    for (const id of writers) world.jump(id, -clockError * this.#lifetimeMs);
    if (restarts) restart(world.ids[world.random.between(0, world.ids.length - 1)]!);
    await this.#work(stage, 10);
    if (!this.#hasRoom) {
      this.#hasRoom = true;
      restart("n3");
    }
    const isSettled = (id: NodeId): boolean => this.#isSettled(world.node(id), writers);
    await this.#expect(stage, "all nodes have the live values, and no tombstone", () =>
      world.ids.every(isSettled),
    );
  }

  /** Deletes one key in each step. */
  async #work({ world }: Stage<Node>, steps: number): Promise<void> {
    for (const key of [...this.#live].slice(0, steps)) {
      this.#live.delete(key);
      await world.call(founders[world.random.between(0, 1)]!, (map) => map.delete(key));
      await world.runFor(this.#lifetimeMs / 6);
    }
  }

  #isSettled(map: Node | undefined, writers: readonly NodeId[]): boolean {
    if (map?.size !== this.#live.size + writers.length || !writers.every((key) => map.has(key))) return false;
    const { certificates, dormant } = map.metrics();
    return certificates === 0 && dormant === 0 && keys.every((key) => map.has(key) === this.#live.has(key));
  }

  async #expect(stage: Stage<Node>, what: string, holds: () => boolean): Promise<void> {
    for (let waits = 0; waits < 200; waits++) {
      if (this.#loss) return stage.violate("invariant", `${this.#loss}, which was never deleted`);
      if (stage.stop() || holds()) return;
      await stage.world.runFor(this.#lifetimeMs / 4);
    }
    stage.violate("liveness", `It never became true that ${what}`);
  }
}
