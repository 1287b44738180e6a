import type { Host, NodeId, Random } from "@coterie/host";
import { jsonCodec, type Stage, type Suite, type World } from "@coterie/simulation";
import { createReplicatedMap, type ReplicatedMap } from "../src/index.ts";
import { exceptions, type Knowledge, MapJudge } from "./map-judge.ts";

type Node = ReplicatedMap<number>;

const settings = {
  mode: ["push-pull", "push", "pull"],
  /** The longest outlasts the run and its wrong clocks. */
  dormantMs: [0, 300, 1e10],
  /** With rare rumors, syncs do most of the work. */
  rumorMs: [50, 5_000],
  delayMs: [1, 15],
} as const;
type Drawn = { readonly [Name in keyof typeof settings]: (typeof settings)[Name][number] };

const keys = ["k1", "k2", "k3", "k4", "k5", "k6"];
const intervalMs = 100;

/**
 * Nodes are away, restored, replaced or full, and their clocks are wrong, all by far more than tombstones are kept. Some of these
 * events fall into a sync.
 */
export const suite: Suite<Node> = {
  name: "gossip-map-away",
  nodes: [3, 4, 5],
  settings,
  faults: "nothing",
  // The script starts the nodes and makes the calls.
  calls: 0,
  workload: { draw: () => null, perform: () => undefined },
  node: (): never => {
    throw new Error("gossip-map-away cannot run without its script.");
  },
  exceptions,
  script(plan) {
    const drawn = plan.settings as Drawn;
    const run = new AwayRun(drawn);
    return {
      machines: [],
      history: [],
      world: {
        network: { delay: { minMs: 1, meanMs: drawn.delayMs } },
        start: (host, ids) => run.open(host, ids),
        observe: (map, id) => run.observe(id, map),
      },
      run: (stage) => run.run(stage),
    };
  },
};

class AwayRun {
  readonly #drawn: Drawn;
  readonly #judge: MapJudge;
  #stage!: Stage<Node>;
  #random!: Random;
  /** The nodes that list each other. The others are away. */
  #present: readonly NodeId[] | undefined;
  #heal = (): void => {};
  readonly #full: Set<NodeId> = new Set();
  readonly #clockErrors: Map<NodeId, number> = new Map();
  readonly #backups: Map<NodeId, [ReturnType<World<Node>["backUp"]>, Knowledge]> = new Map();

  constructor(drawn: Drawn) {
    this.#drawn = drawn;
    this.#judge = new MapJudge(keys, drawn.dormantMs > 1e9);
  }

  open(host: Host, ids: readonly NodeId[]): Promise<Node> {
    const { mode, dormantMs, rumorMs } = this.#drawn;
    return createReplicatedMap<number>(host, {
      peers: () => ids.filter((id) => this.#isPresent(id) === this.#isPresent(host.id)),
      codec: jsonCodec<number>(),
      mode,
      intervalMs,
      answerTimeoutMs: 300,
      certificateMs: 300,
      dormantMs,
      treeDepth: 1,
      messageBytesMax: 60,
      valueBytesMax: 100,
      journalSegmentBytes: 16_384,
      rumors: { periodMs: rumorMs, k: 1 },
      ...(this.#full.has(host.id) && { entriesMax: 2 }),
    });
  }

  observe(id: NodeId, map: Node): void {
    const fault = this.#judge.check(id, map, this.#stage.except);
    if (fault) this.#stage.violate("invariant", fault);
  }

  async run(stage: Stage<Node>): Promise<void> {
    this.#stage = stage;
    const { world } = stage;
    this.#random = world.random.fork("script");
    // Each world leaves out some kinds of events, because one can hide the faults of another.
    const events = Object.entries(this.#events()).filter(() => this.#random.float() < 0.7);
    for (let step = 0; step < 80 && !stage.stop(); step++) {
      const id = this.#pick(world.ids);
      if (events.length > 0 && this.#random.float() < 0.4) {
        const [name, act] = this.#pick(events);
        stage.count(name);
        await act(id);
      } else for (let left = this.#pick([1, 1, 3]); left > 0; left--) this.#write(id);
      await world.runFor(this.#pick([0, 5, 20, 60, 150, 800]));
    }
    this.#part(world.ids);
    await this.#settle();
    const loss = stage.stop() ? undefined : this.#judge.findLoss(world.node("n1")!);
    if (loss) stage.violate("invariant", loss);
  }

  #events(): Record<string, (id: NodeId) => unknown> {
    const { world } = this.#stage;
    return {
      partition: (id) => this.#part(world.ids.filter((other) => other === id || this.#random.float() < 0.6)),
      crash: (id) => (world.isUp(id) ? world.crash(id) : world.start(id)),
      restart: (id) => this.#restart(id),
      backup: (id) => {
        const backup = this.#backups.get(id);
        if (backup === undefined) return this.#backups.set(id, [world.backUp(id), this.#judge.backUp(id)]);
        return this.#restart(id, () => {
          world.restore(id, backup[0]);
          this.#judge.restore(id, backup[1]);
        });
      },
      replacement: (id) => this.#replace(id),
      clock: (id) => this.#setClock(id, this.#pick([0, -20_000, 20_000, -3_600_000, 3_600_000])),
      full: (id) => this.#restart(id, () => this.#full.delete(id) || this.#full.add(id)),
      "replacement of all": async (id) => {
        if (this.#random.float() < 0.6) return;
        const others = world.ids.filter((other) => other !== id);
        this.#part(others);
        for (let i = 0; i < 4; i++) this.#write(this.#pick(others));
        for (const other of others) {
          await this.#settle();
          this.#replace(other);
        }
        await this.#settle();
        this.#part(world.ids);
      },
    };
  }

  #write(id: NodeId): void {
    const [key, deletes] = [this.#pick(keys), this.#random.float() < 0.35];
    // The map may be full, or its node may crash.
    this.#stage.world.on(id, (map) => void this.#judge.write(id, map, key, deletes).catch(() => {}));
  }

  /** Mends the nodes that are present, and lets them sync completely. */
  async #settle(): Promise<void> {
    const { world, stop } = this.#stage;
    const ids = world.ids.filter((id) => this.#isPresent(id));
    for (const id of ids) {
      this.#setClock(id, 0);
      if (this.#full.delete(id)) world.crash(id);
      world.start(id);
    }
    const agree = (): boolean => this.#judge.agree(ids.map((id) => world.node(id)));
    // The second round is for the contexts.
    for (let round = 0; round < 2 && !stop(); round++) {
      await world.runFor(20 * intervalMs);
      if (!(await world.until(() => stop() || agree(), 200 * intervalMs)))
        return this.#stage.violate("liveness", `${ids} do not agree`);
    }
    this.#judge.share(ids);
  }

  #part(present: readonly NodeId[]): void {
    const { world } = this.#stage;
    this.#present = present;
    this.#heal();
    this.#heal = world.partition(
      present,
      world.ids.filter((id) => !present.includes(id)),
    );
  }

  #isPresent(id: NodeId): boolean {
    return this.#present?.includes(id) ?? true;
  }

  #restart(id: NodeId, whileDown?: () => unknown): void {
    this.#stage.world.crash(id);
    whileDown?.();
    this.#stage.world.start(id);
  }

  #replace(id: NodeId): void {
    this.#restart(id, () => {
      this.#stage.world.wipe(id);
      this.#judge.restore(id);
    });
  }

  #setClock(id: NodeId, errorMs: number): void {
    this.#stage.world.jump(id, errorMs - (this.#clockErrors.get(id) ?? 0));
    this.#clockErrors.set(id, errorMs);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.between(0, items.length - 1)]!;
  }
}
