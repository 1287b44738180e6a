import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { calmDisk } from "../disk/platter.ts";
import type { Release } from "../machine.ts";
import { calmNetwork, type Pair } from "../network/network.ts";
import { pick, shuffle } from "../time/chance.ts";
import type { CrashKind, NodeFailure, World } from "../world/world.ts";
import { hasCause } from "./causes.ts";
import { between } from "./cuts.ts";
import { DiskFaults } from "./disk-faults.ts";
import { FaultTimes } from "./overlap.ts";
import { describeStep, type Fault } from "./plan.ts";

type Coups = Extract<Fault, { do: "coups" }>;

/** How long it takes to upgrade a node whose release is too old for its data. */
const upgradeMs = 500;

/** Injects the faults of a plan, ends each fault on time, and heals a part of the cluster at the end. */
export class Nemesis {
  readonly #world: World<unknown>;
  readonly #disks: DiskFaults;
  readonly #healthy = new Set<NodeId>();
  /** Nodes whose disk has lost durable data. Others cannot rely on them. */
  readonly #spoiled = new Set<NodeId>();
  /** Nodes with a restored disk that have not caught up yet. */
  readonly #restored = new Set<NodeId>();
  readonly #isChief: (node: unknown) => boolean;
  readonly #hasCaughtUp: (node: unknown) => boolean;
  readonly #choices: Random;
  /** The active `coups` steps. */
  readonly #coups: Coups[] = [];
  /** The nodes that have become leaders since the current `coups` step began. */
  readonly #chiefs = new Set<NodeId>();
  #hasDeployed = false;
  #over = false;
  #isFrozen = false;
  /** How many faults of each kind occurred. */
  readonly faults: Map<string, number> = new Map();
  readonly times: FaultTimes = new FaultTimes();

  constructor(
    world: World<unknown>,
    isChief: (node: unknown) => boolean = () => false,
    hasCaughtUp: (node: unknown) => boolean = () => true,
  ) {
    this.#world = world;
    this.#disks = new DiskFaults(world);
    this.#isChief = isChief;
    this.#hasCaughtUp = hasCaughtUp;
    this.#choices = world.random.fork("chiefs");
  }

  plan(step: Fault, salt: number): void {
    this.#world.at(step.atMs, () => this.#begin(step), salt);
  }

  /** Called after each event of a node, which may have made it the leader. */
  observe(node: unknown, id: NodeId): void {
    const coup = this.#coups.at(-1);
    if (coup === undefined) return;
    if (!this.#isChief(node)) this.#chiefs.delete(id);
    else if (!this.#chiefs.has(id)) {
      this.#chiefs.add(id);
      this.#after(coup.reignMs * this.#choices.float(), () => this.#oust(id, coup));
    }
  }

  count(kind: string): void {
    this.faults.set(kind, (this.faults.get(kind) ?? 0) + 1);
  }

  /** Records a fault that begins now, if one of its machines is running. */
  #hit(ids: readonly NodeId[], forMs: number): void {
    if (ids.some((id) => this.#world.isUp(id))) this.times.add(this.#world.now, forMs);
  }

  #oust(id: NodeId, { how, outMs }: Coups): void {
    if (this.#over) return;
    this.count("coup");
    const forMs = outMs * (0.25 + 0.75 * this.#choices.float());
    const world = this.#world;
    const others = world.ids.filter((other) => other !== id);
    world.trace?.add({
      what: "fault",
      node: id,
      text: `the new leader fails (${how})`,
      untilMs: world.now + forMs,
    });
    if (how === "cut") this.#cut([...between([id], others), ...between(others, [id])], forMs);
    else if (how === "pause") this.#pause(id, forMs, false);
    else this.#crash(id, how, forMs);
  }

  #pause(id: NodeId, forMs: number, stopped: boolean): void {
    this.#hit([id], forMs);
    this.#world.pause(id);
    this.#after(forMs, () => this.#world.resume(id, stopped));
  }

  /**
   * Returns the exception that allows a node's stop, if any. A sync may fail in the background, and stop its node only after the
   * faults have ended. Such a node is restarted.
   */
  onStopped(failure: NodeFailure): "disk-error-stop" | "late-restart" | "release-too-old" | undefined {
    if (this.#isTooOld(failure)) {
      this.#world.deploy(failure.node!, 2);
      this.#world.at(this.#world.now + upgradeMs, () => this.#world.start(failure.node!));
      return "release-too-old";
    }
    const cause = this.#disks.causeOf(failure);
    if (cause === undefined) return undefined;
    if (cause === "rot" || !this.#healthy.has(failure.node!)) return "disk-error-stop";
    this.#world.at(this.#world.now, () => this.#world.start(failure.node!));
    return "late-restart";
  }

  #deploy({ node, kind, forMs }: Extract<Fault, { do: "crash" }>, release: Release): void {
    this.#hasDeployed = true;
    if (this.#world.releaseOf(node) === release) return;
    this.#crash(node, kind, forMs);
    this.#world.deploy(node, release);
  }

  #isTooOld({ node, error }: NodeFailure): boolean {
    if (!this.#hasDeployed || node === undefined || this.#world.releaseOf(node) !== 1) return false;
    return hasCause(error, ({ code }) => code === "HOST_NEWER_DATA");
  }

  #after(ms: number, act: () => void): void {
    this.#world.at(this.#world.now + ms, () => {
      if (!this.#isFrozen) act();
    });
  }

  /** Redirects a step that would destroy the data of too many nodes. */
  #limited(step: Fault): Fault {
    const { lostDisksMax = Number.POSITIVE_INFINITY } = step;
    const [first] = this.#spoiled;
    if (first === undefined || !("node" in step) || this.#spoiled.has(step.node)) return step;
    return this.#spoiled.size < lostDisksMax ? step : { ...step, node: first };
  }

  /** Swaps the placeholder node in a step with the current leader. */
  #aimed({ chief: name, ...step }: Fault): Fault {
    const chief = name && this.#someChief();
    if (name === undefined || chief === undefined) return step;
    const swap = (id: NodeId): NodeId => (id === name ? chief : id === chief ? name : id);
    if ("node" in step) return { ...step, node: swap(step.node) };
    if ("pairs" in step) return { ...step, pairs: step.pairs.map(([a, b]): Pair => [swap(a), swap(b)]) };
    return step;
  }

  #someChief(): NodeId | undefined {
    const world = this.#world;
    const chiefs = world.ids.filter((id) => world.node(id) !== undefined && this.#isChief(world.node(id)));
    return chiefs.length > 0 ? pick(this.#choices, chiefs) : undefined;
  }

  #begin(planned: Fault): void {
    if (this.#over) return;
    const world = this.#world;
    const step = this.#limited(this.#aimed(planned));
    if (step.do === "crash" && step.release) this.count("deploy");
    else if (step.do !== "crash-at" && step.do !== "coups") this.count(step.do);
    const untilMs = "forMs" in step ? world.now + step.forMs : undefined;
    const node = "node" in step ? step.node : undefined;
    world.trace?.add({ what: "fault", node, text: describeStep(step), untilMs });
    switch (step.do) {
      case "crash":
        if (step.release) return this.#deploy(step, step.release);
        return this.#crash(step.node, step.kind, step.forMs);
      case "blackout":
        for (const [i, id] of world.ids.entries()) this.#crash(id, step.kind, step.forMs + i * 20);
        return;
      case "crash-at":
        return this.#crashAt(step);
      case "wipe":
        if (step.ageMs !== undefined) return this.#restore(step.node, step.ageMs, step.forMs);
        this.#spoiled.add(step.node);
        this.#crash(step.node, "power", step.forMs);
        return world.wipe(step.node);
      case "pause":
        return this.#pause(step.node, step.forMs, step.stopped);
      case "coups":
        this.#chiefs.clear();
        this.#coups.push(step);
        return this.#after(step.forMs, () => void this.#coups.splice(this.#coups.indexOf(step), 1));
      case "cut":
        return step.flapMs > 0 ? this.#flap(step, world.now + step.forMs) : this.#cut(step.pairs, step.forMs);
      case "slow": {
        this.#hit(step.pairs.flat(), step.forMs);
        const lift = world.disturb({ pairs: step.pairs, factor: step.factor });
        return this.#after(step.forMs, lift);
      }
      case "drift":
        this.#hit([step.node], step.forMs);
        world.drift(step.node, step.ppm);
        return this.#after(step.forMs, () => world.drift(step.node, 0));
      case "jump":
        this.#hit([step.node], 0);
        return world.jump(step.node, step.byMs);
      default:
        return this.#spoilDisk(step);
    }
  }

  /**
   * Data that several disks have lost may be lost everywhere. So a disk is restored only once all nodes with restored disks have
   * caught up.
   */
  #restore(node: NodeId, ageMs: number, forMs: number): void {
    const world = this.#world;
    const copy = world.backUp(node);
    this.#after(ageMs, () => {
      for (const id of this.#restored) {
        const other = world.node(id);
        if (other !== undefined && this.#hasCaughtUp(other)) this.#restored.delete(id);
      }
      if (this.#over || (this.#restored.size > 0 && !(this.#restored.size === 1 && this.#restored.has(node))))
        return;
      this.#hit([node], forMs);
      world.crash(node);
      this.#chiefs.delete(node);
      world.restore(node, copy);
      this.#restored.add(node);
      this.#after(forMs, () => world.start(node));
    });
  }

  #spoilDisk({ do: kind, node, forMs }: Extract<Fault, { do: "disk-full" | "sync-fails" | "rot" }>): void {
    if (kind === "rot") {
      this.#spoiled.add(node);
      this.#crash(node, "power", forMs);
      return this.#disks.rot(node);
    }
    this.#hit([node], forMs);
    this.#disks.set(node, kind === "disk-full" ? { full: true } : { failingSyncs: 1 });
    this.#after(forMs, () => {
      this.#disks.set(node, kind === "disk-full" ? { full: false } : { failingSyncs: 0 });
      this.#world.start(node);
    });
  }

  #crashAt({ node, point, nth, afterMs = 0, kind, forMs }: Extract<Fault, { do: "crash-at" }>): void {
    const crash = (): void => {
      this.count("crash");
      this.#crash(node, kind, forMs);
    };
    this.#world.points.trap(node, point, nth, () => (afterMs > 0 ? this.#after(afterMs, crash) : crash()));
  }

  #crash(id: NodeId, kind: CrashKind, forMs: number): void {
    if (!this.#world.isUp(id)) return;
    this.#hit([id], forMs);
    this.#world.crash(id, kind);
    this.#chiefs.delete(id);
    this.#after(forMs, () => this.#world.start(id));
  }

  #cut(pairs: Extract<Fault, { do: "cut" }>["pairs"], forMs: number): void {
    this.#hit(pairs.flat(), forMs);
    this.#after(forMs, this.#world.cut(pairs));
  }

  #flap(step: Extract<Fault, { do: "cut" }>, untilMs: number): void {
    if (this.#over || this.#world.now >= untilMs) return;
    this.#cut(step.pairs, step.flapMs);
    this.#after(step.flapMs * 2, () => this.#flap(step, untilMs));
  }

  /** Draws the nodes that become healthy: a bare majority, or all. Undefined if too many have lost their data. */
  drawCore(
    random: Random,
    all: boolean,
    healsLostDisks: (lost: ReadonlySet<NodeId>) => boolean,
  ): readonly NodeId[] | undefined {
    const { ids } = this.#world;
    const majority = (ids.length >> 1) + 1;
    const sound = ids.filter((id) => !this.#spoiled.has(id));
    if (sound.length < majority) return undefined;
    if (!all) return shuffle(random, sound).slice(0, majority);
    return sound.length === ids.length || healsLostDisks(this.#spoiled) ? shuffle(random, ids) : undefined;
  }

  /** From now on only `heal` ends a fault. */
  freeze(): void {
    this.#isFrozen = true;
  }

  /** Ends the phase of faults, and makes these nodes healthy, with good links between them. */
  heal(core: readonly NodeId[]): void {
    this.#over = true;
    const world = this.#world;
    this.times.end(world.now);
    world.points.disarm();
    world.mendHints();
    world.network.mend(core, calmNetwork);
    for (const id of core) {
      this.#healthy.add(id);
      this.#disks.set(id, { full: false, failingSyncs: 0 });
      world.platter(id).model = calmDisk;
      world.drift(id, 0);
      world.resume(id);
      world.start(id);
    }
    world.trace?.add({ what: "note", text: `healthy from now on: ${core.join(", ")}` });
  }
}
