import { type Random, seededRandom } from "@coterie/host";
import {
  calmDisk,
  calmNetwork,
  type Fate,
  type NodeFailure,
  type NodeStep,
  type Pair,
  shuffle,
  type World,
} from "@coterie/simulation";
import { type FaultLevel, faultLevels } from "../link.ts";
import type { Span } from "../recording.ts";
import type { Cuts } from "./cuts.ts";
import { canTear, cutPower, unsyncedWrites } from "./power-failure.ts";
import { listOf, type Setup } from "./setup.ts";

/** The faults that each level adds. */
const kinds = {
  none: [],
  network: ["isolation", "partition", "slow links", "loss"],
  crashes: ["crash", "crash", "pause"],
  disks: ["lost write", "torn write", "failing sync", "slow disk"],
} as const;

/** What a power failure does to an unsynced write. */
const fates = {
  kept: { label: "no power", text: "The write has survived by luck" },
  lost: { label: "lost write", text: "The write is lost" },
  torn: { label: "torn write", text: "The write is torn: the disk has only a part of it" },
};

/** A label at a node. */
type Badge = Pick<Span, "node" | "label">;

interface Fault {
  readonly kind: (typeof kinds)[FaultLevel][number];
  /** The nodes of one group. The fault hits those that come first. */
  readonly nodes: readonly string[];
  readonly forMs: number;
}

/** No fault begins after this time, so that the reader sees the nodes recover. */
const calmFrom = ({ fromMs, toMs }: Setup): number => fromMs + 0.7 * (toMs - fromMs);

/** Injects the simulator's faults at a pace that a reader can follow, writes each into the trace, and ends it. */
export class RandomFaults {
  readonly spans: Span[] = [];
  readonly #world: World<unknown>;
  readonly #setup: Setup;
  readonly #cuts: Cuts;
  /** The faults of disks that wait for a sync. */
  readonly #waiting = new Set<Fault>();
  /** Until when each node has a fault of its process or disk. A node has one of these at a time. */
  readonly #busyUntil = new Map<string, number>();
  /** The last process of each node whose sync has failed. */
  readonly #failedSyncs = new Map<string, { readonly process: number; readonly forMs: number }>();
  readonly #lossy = new Set<string>();

  constructor(world: World<unknown>, setup: Setup, cuts: Cuts) {
    this.#world = world;
    this.#setup = setup;
    this.#cuts = cuts;
  }

  /** All groups get the same plan, so that the reader can compare them. */
  plan(level: FaultLevel, seed: number): void {
    for (const { nodes } of this.#setup.groups) this.#planGroup(level, nodes, seededRandom(`faults ${seed}`));
    if (level === "disks") this.#world.onStep((step) => this.#beforeStep(step));
  }

  /** Cuts off or crashes the first leader, after it has had a moment to lead. */
  planLeaderOutage(level: FaultLevel, leads: (id: string) => boolean): void {
    const world = this.#world;
    const forMs = this.#setup.leaderOutageMs;
    if (forMs === undefined) return;
    const look = (before?: string): void => {
      if (world.now >= calmFrom(this.#setup)) return;
      const leader = world.ids.find((id) => leads(id) && this.#isFree(id));
      if (leader === undefined || leader !== before) world.at(world.now + 2_000, () => look(leader));
      else {
        const nodes = [leader, ...world.ids.filter((id) => id !== leader)];
        this.#begin({ kind: level === "network" ? "isolation" : "crash", nodes, forMs });
      }
    };
    look();
  }

  #planGroup(level: FaultLevel, nodes: readonly string[], random: Random): void {
    const { fromMs, toMs } = this.#setup;
    const gapMs = (toMs - fromMs) / 18;
    const all = faultLevels.slice(0, faultLevels.indexOf(level) + 1).flatMap((name) => kinds[name]);
    // The level's own faults come first. Then each kind occurs once before any is repeated.
    let deck = shuffle<Fault["kind"]>(random, kinds[level]).slice(0, 2);
    for (let at = fromMs + 1_500; at < calmFrom(this.#setup); at += gapMs * (0.5 + random.float())) {
      if (deck.length === 0) deck = shuffle(random, all);
      const forMs = gapMs * (0.7 + random.float());
      const fault = { kind: deck.pop()!, nodes: shuffle(random, nodes), forMs };
      this.#world.at(at, () => this.#begin(fault));
    }
  }

  #begin(fault: Fault): void {
    const { kind, nodes, forMs } = fault;
    switch (kind) {
      case "isolation":
        return this.#cutOff(fault, 1);
      case "partition":
        return this.#cutOff(fault, Math.min(4, nodes.length >> 1));
      case "slow links":
        return this.#slowLinks(fault);
      case "loss":
        return this.#loseMessages(fault);
      case "crash":
      case "pause": {
        const id = nodes.find((one) => this.#isFree(one));
        if (id === undefined) return;
        if (kind === "pause") return this.#pause(id, forMs);
        this.#world.crash(id);
        return this.#restartAfter(id, forMs);
      }
      default:
        this.#waiting.add(fault);
    }
  }

  #report(forMs: number, text: string, badge: Badge = { node: undefined }): void {
    const { trace, now } = this.#world;
    trace!.add({ what: "fault", text });
    this.spans.push({ ...badge, kind: "fault", from: now, to: now + forMs, text });
  }

  /** Reports a fault that lasts for a while, and its end. */
  #last(forMs: number, text: string, endText: string, end: () => void, badge?: Badge): void {
    const { trace, now } = this.#world;
    this.#report(forMs, text, badge);
    this.#world.at(now + forMs, () => {
      end();
      trace!.add({ what: "lifted", text: endText });
    });
  }

  // --- Links -------------------------------------------------------------------------------------------------------

  #cutOff({ nodes, forMs }: Fault, count: number): void {
    const [few, others] = [nodes.slice(0, count).sort(), nodes.slice(count)];
    const ends = few.flatMap((one) => others.map((other) => this.#cuts.cut(one, other)));
    const who = listOf(few);
    this.#last(
      forMs,
      `A partition cuts ${who} off from the others`,
      `The partition around ${who} ends`,
      () => {
        for (const end of ends) end();
      },
    );
  }

  #slowLinks({ nodes: [id, ...others], forMs }: Fault): void {
    const lift = this.#world.disturb({ pairs: others.map((other): Pair => [id!, other]), factor: 3 });
    this.#last(
      forMs,
      `Messages from ${id} take three times as long`,
      `Messages from ${id} speed up again`,
      lift,
      { node: id, label: "slow links" },
    );
  }

  #loseMessages({ nodes, forMs }: Fault): void {
    const { groups, latencyMs, jitterMs } = this.#setup;
    const { title } = groups.find((group) => group.nodes.includes(nodes[0]!))!;
    const network = title ? `The network of "${title}"` : "The network";
    if (this.#lossy.has(network)) return;
    const model = { ...calmNetwork, delay: { minMs: latencyMs, meanMs: jitterMs } };
    this.#lossy.add(network);
    this.#world.network.remodel(nodes, { ...model, loss: 0.25 });
    this.#last(
      forMs,
      `${network} loses about one message in four`,
      `${network} stops losing messages`,
      () => {
        this.#lossy.delete(network);
        this.#world.network.remodel(nodes, model);
      },
    );
  }

  // --- Processes ---------------------------------------------------------------------------------------------------

  #isFree(id: string): boolean {
    return this.#world.node(id) !== undefined && this.#world.now > (this.#busyUntil.get(id) ?? 0);
  }

  /** Ends a node's fault after a while, unless the reader has restarted the node by then. */
  #endAfter(id: string, forMs: number, end: () => void): void {
    const world = this.#world;
    const process = world.incarnationOf(id);
    this.#busyUntil.set(id, world.now + forMs);
    world.at(world.now + forMs, () => {
      if (world.incarnationOf(id) === process) end();
    });
  }

  #restartAfter(id: string, forMs: number): void {
    this.#endAfter(id, forMs, () => this.#world.start(id));
  }

  #pause(id: string, forMs: number): void {
    this.#world.pause(id);
    this.#endAfter(id, forMs, () => this.#world.resume(id));
  }

  // --- Disks -------------------------------------------------------------------------------------------------------

  /** A fault of an idle disk would change nothing. So each one waits until a node syncs a write. */
  #beforeStep({ node: id, type, text }: NodeStep): Fate {
    if (type !== "sync" || !this.#isFree(id) || this.#world.now >= calmFrom(this.#setup)) return 0;
    const path = text.slice(text.indexOf(" ") + 1);
    const writes = unsyncedWrites(this.#world.platter(id), path);
    if (writes.length === 0) return 0;
    const fault = [...this.#waiting].find(({ kind, nodes }) =>
      kind === "torn write" ? nodes.includes(id) && writes.some(canTear) : nodes.slice(0, 2).includes(id),
    );
    if (fault === undefined) return 0;
    this.#waiting.delete(fault);
    this.#busyUntil.set(id, this.#world.now + fault.forMs);
    return this.#hitDisk(id, path, fault);
  }

  #hitDisk(id: string, path: string, fault: Fault): Fate {
    const { kind, forMs } = fault;
    const world = this.#world;
    if (kind === "failing sync") {
      this.#failedSyncs.set(id, { process: world.incarnationOf(id), forMs });
      this.#report(forMs, `The disk of ${id} fails to sync a write`, { node: id, label: "sync failed" });
      return "fails";
    }
    if (kind === "slow disk") {
      const platter = world.platter(id);
      platter.model = { ...calmDisk, sync: { minMs: 1_000, meanMs: 0 } };
      this.#last(
        forMs,
        `The disk of ${id} needs a second for each sync`,
        `The disk of ${id} is fast again`,
        () => {
          platter.model = calmDisk;
        },
        { node: id, label: "slow disk" },
      );
      return 0;
    }
    // The power fails after this event, and before the sync can end.
    world.at(world.now, () => {
      const fate = cutPower(world, id, path, kind === "torn write");
      // The disk keeps each sector by chance, so it may take several attempts to tear a write.
      if (kind === "torn write" && fate !== "torn") world.at(world.now + forMs, () => this.#begin(fault));
      const { label, text } = fates[fate];
      this.#report(forMs, `${id} loses power before it can sync a write. ${text}`, { node: id, label });
      this.#restartAfter(id, forMs);
    });
    return 0;
  }

  /** Called when a node has stopped itself. If an injected error explains that, plans a restart and returns true. */
  restartsAfter({ node, how, error }: NodeFailure): boolean {
    if (node === undefined || how !== "failed" || !String(error).includes("the simulated disk")) return false;
    const failed = this.#failedSyncs.get(node);
    if (failed?.process !== this.#world.incarnationOf(node)) return false;
    this.#restartAfter(node, failed.forMs);
    return true;
  }
}
