import { type Host, type Random, seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { calmDisk, type DiskCopy, type DiskModel, Platter } from "../disk/platter.ts";
import type { SimulatedStateDisk } from "../disk/state-disk.ts";
import { UnknownNodeError, WorldOptionsError } from "../errors.ts";
import { type Event, type Fate, type Kind, Machine, type NodeStep, type Release } from "../machine.ts";
import { type HintModel, Hints } from "../network/hints.ts";
import { calmNetwork, type Disturbance, Network, type NetworkModel, type Pair } from "../network/network.ts";
import type { Globals } from "../time/ambient.ts";
import { worldBeganAt } from "../time/clock.ts";
import { hashText } from "../time/digest.ts";
import { orderGapMs, Timeline } from "../time/timeline.ts";
import { type HostParts, SimulatedHost } from "./host.ts";
import { Loop } from "./loop.ts";
import { checkMachineModel, limitsOf, type MachineModel } from "./machine-model.ts";
import { CrashPoints } from "./points.ts";
import { describerOf, Trace } from "./trace.ts";
import { type SimulatedWarning, Warnings } from "./warnings.ts";

/** Options of a world. */
export interface WorldOptions<Node> {
  /** The seed of all random numbers in the world. */
  readonly seed: number | string;
  /** The number of nodes, which are named n1, n2, ..., or their names. */
  readonly nodes: number | readonly NodeId[];
  /** Starts a node on its host: at the beginning, and again after each crash. `nodes` contains the names of all nodes. */
  readonly start: (host: Host, nodes: readonly NodeId[]) => Node | Promise<Node>;
  /** Starts a node with the second release of the program, in place of `start`. See `deploy`. */
  readonly nextRelease?: ((host: Host, nodes: readonly NodeId[]) => Node | Promise<Node>) | undefined;
  /** One model for all links, or one for each direction between two nodes. */
  readonly network?: Partial<NetworkModel> | ((from: NodeId, to: NodeId) => Partial<NetworkModel>);
  readonly disk?: Partial<DiskModel>;
  /** State files, health checks, the size of the disks, and the date. */
  readonly machines?: MachineModel | undefined;
  /** If set, transports have `onUnreachable`, and report processes that have crashed. `{}`: all hints are true and prompt. */
  readonly hints?: HintModel | undefined;
  /** Whether simultaneous events run in random order. Default: true. */
  readonly shuffle?: boolean;
  /** Records a trace, for diagrams. It costs time and memory. Default: false. */
  readonly trace?: boolean;
  /** Describes a message for the trace. Default: its JSON. */
  readonly describe?: (channel: string, message: unknown) => string;
  /** Called after every event of a running node and all its microtasks, before the next event. */
  readonly observe?: (node: Node, id: NodeId) => void;
  /** Called with each event and the digest after it, to compare two runs. */
  readonly onEvent?: (event: Event, digest: number) => void;
  /** Replaces the global time and randomness while events run. Default: functions that throw `AmbientUseError`. */
  readonly globals?: Globals;
}

/** A node that stopped unexpectedly: it called `fail`, threw, or left a rejection unhandled. */
export interface NodeFailure {
  readonly node: NodeId | undefined;
  readonly how: "failed" | "threw" | "rejected" | "did not start";
  readonly error: unknown;
  readonly atMs: number;
}

/** If a process is killed, the operating system still has its writes. A power failure loses what was not synced. */
export type CrashKind = "process" | "power";

/** A whole cluster in one process, in virtual time and from one seed. */
export class World<Node> {
  readonly random: Random;
  readonly network: Network;
  readonly trace: Trace | undefined;
  readonly points: CrashPoints = new CrashPoints();
  /** Nodes that stopped unexpectedly, in order. */
  readonly failures: NodeFailure[] = [];
  readonly ids: readonly NodeId[];
  readonly #options: WorldOptions<Node>;
  readonly #timeline: Timeline;
  readonly #machines: readonly Machine[];
  readonly #byId = new Map<NodeId, Machine>();
  readonly #parts: HostParts;
  readonly #loop: Loop;
  readonly #hints: Hints | undefined;
  readonly #warnings = new Warnings();
  /** The state disk of the process that each machine has started last. */
  readonly #stateDisks = new Map<Machine, SimulatedStateDisk>();

  constructor(options: WorldOptions<Node>) {
    this.#options = options;
    this.random = seededRandom(options.seed);
    this.#timeline = new Timeline(options.shuffle === false ? undefined : this.random.fork("order"));
    this.trace = options.trace ? new Trace(() => this.#timeline.now) : undefined;
    const { network = {}, machines: model = {} } = options;
    checkMachineModel(model);
    const modelOf = typeof network === "function" ? network : () => network;
    const models = (from: NodeId, to: NodeId): NetworkModel => ({ ...calmNetwork, ...modelOf(from, to) });
    this.network = new Network(this.#timeline, this.random.fork("network"), models, this.trace);
    this.ids = namesOf(options.nodes);
    const disk = { ...calmDisk, ...options.disk };
    this.#machines = this.ids.map(
      (id, i) => new Machine(id, i, new Platter(this.random.fork(`disk/${id}`), disk)),
    );
    for (const machine of this.#machines) {
      this.#byId.set(machine.id, machine);
      machine.clock.offsetMs = (model.beginsAt ?? worldBeganAt) - worldBeganAt;
      if (model.diskBytes !== undefined) machine.platter.sizeBytes = model.diskBytes;
    }
    this.network.join(this.#machines);
    this.#hints =
      options.hints &&
      new Hints(this.#timeline, this.network, this.random.fork("hints"), this.#machines, options.hints);
    this.#parts = {
      model,
      limits: limitsOf(model),
      hasHints: this.#hints !== undefined,
      timeline: this.#timeline,
      network: this.network,
      random: this.random,
      trace: this.trace,
      describe: this.trace && describerOf(options.describe),
      machine: (id) => this.#byId.get(id),
      peersOf: ({ id }) =>
        model.peers?.(id, this.ids) ??
        this.#machines.filter(({ up, hasRun }) => up || hasRun).map((one) => one.id),
      failed: (machine, error) => this.#fail(machine, "failed", error),
      reached: (machine, point) => this.#reached(machine, point),
      warned: (machine, text) => this.#warnings.add(text, machine.id, this.now),
    };
    this.#loop = new Loop({
      timeline: this.#timeline,
      taken: options.onEvent,
      globals: options.globals,
      ids: this.random.fork("ids"),
      threw: (machine, error) => this.#fail(machine, machine ? "threw" : "rejected", error),
      usedAmbient: (machine, text) => this.#warnings.add(text, machine?.id, this.now),
      settled: (machine) => {
        machine.host?.settled();
        if (machine.running !== undefined) options.observe?.(machine.running as Node, machine.id);
      },
    });
    for (const machine of this.#machines) this.start(machine.id);
  }

  /** Virtual milliseconds since the world began. */
  get now(): number {
    return this.#timeline.now;
  }

  get events(): number {
    return this.#timeline.taken;
  }

  /** Equal runs have equal digests. */
  get digest(): string {
    return this.#timeline.digest.toString();
  }

  /** The distinct warnings of the hosts so far, and each line that has met an `AmbientUseError`. */
  get warnings(): readonly SimulatedWarning[] {
    return this.#warnings.all;
  }

  /** The result of `start` for a running node. Undefined while the node is down or still starting. */
  node(id: NodeId): Node | undefined {
    const machine = this.#machine(id);
    return machine.up ? (machine.running as Node | undefined) : undefined;
  }

  isUp(id: NodeId): boolean {
    return this.#machine(id).up;
  }

  isPaused(id: NodeId): boolean {
    return this.#machine(id).held !== undefined;
  }

  /** The host of a node's current process. Undefined while the node is down. */
  host(id: NodeId): Host | undefined {
    const machine = this.#machine(id);
    return machine.up ? machine.host : undefined;
  }

  /** The number of a node's process. It changes with each start. */
  incarnationOf(id: NodeId): number {
    return this.#machine(id).incarnation;
  }

  /** The release that a node runs, or will run at its next start. */
  releaseOf(id: NodeId): Release {
    return this.#machine(id).release;
  }

  #machine(id: NodeId): Machine {
    const machine = this.#byId.get(id);
    if (machine === undefined) throw new UnknownNodeError(id, this.ids);
    return machine;
  }

  /** Frees the connections and temporary files of `machines.stateFiles`. Nodes cannot use their state afterwards. */
  [Symbol.dispose](): void {
    for (const disk of this.#stateDisks.values()) disk.release();
    this.#loop.release();
  }

  // --- Running -----------------------------------------------------------------------------------------------------

  /** Runs until the virtual time `untilMs`, or until `stop` returns true after an event. */
  async run(untilMs: number, stop?: () => boolean): Promise<void> {
    await this.#loop.run(untilMs, stop);
  }

  /** Runs for this much virtual time. */
  runFor(durationMs: number): Promise<void> {
    return this.run(this.now + durationMs);
  }

  /** Runs until `condition` holds, but at most for `withinMs`. Returns whether it held. */
  async until(condition: () => boolean, withinMs: number): Promise<boolean> {
    if (!condition()) await this.run(this.now + withinMs, condition);
    return condition();
  }

  /** Runs a function at a given world time, outside all nodes. */
  at(atMs: number, act: () => void, salt = 0): void {
    this.#timeline.schedule(atMs, "world", undefined, 0, salt, act);
  }

  /** Runs a function on a node, as an event of its own. Does nothing if the node's current process has ended by then. */
  on(id: NodeId, act: (node: Node) => void, kind: Kind = "client", salt = 0): void {
    const machine = this.#machine(id);
    this.#timeline.schedule(this.now, kind, machine, machine.incarnation, salt, () => {
      if (machine.running !== undefined) act(machine.running as Node);
    });
  }

  /**
   * Runs the world until a node has started and `act` has ended on it. Returns the result of `act`, or throws its error. Also
   * throws if that takes more than `withinMs`.
   */
  async call<Value>(
    id: NodeId,
    act: (node: Node) => Value | Promise<Value>,
    withinMs = 60_000,
  ): Promise<Value> {
    const untilMs = this.now + withinMs;
    let ending: (() => Value) | undefined;
    await this.until(() => this.node(id) !== undefined, withinMs);
    this.on(id, async (node) => {
      try {
        const value = await act(node);
        ending = () => value;
      } catch (error) {
        ending = () => {
          throw error;
        };
      }
    });
    await this.run(untilMs, () => ending !== undefined);
    if (ending) return ending();
    const what = this.node(id) === undefined ? `Node ${id} is not running` : `A call on ${id} has not ended`;
    throw new Error(`${what} after ${withinMs} ms.`, { cause: this.failures.at(-1)?.error });
  }

  /** Calls `decide` before each write, sync and message of any node, in place of the previous function. It may crash nodes. */
  onStep(decide: ((step: NodeStep) => Fate) | undefined): void {
    for (const machine of this.#machines) machine.onStep = decide;
  }

  /** Adds a text to the digest, such as what a client has seen. */
  mix(text: string): void {
    this.#timeline.digest.mix(hashText(text));
  }

  // --- Nodes -------------------------------------------------------------------------------------------------------

  /** Starts a node that is down, with its current disk. */
  start(id: NodeId): void {
    const machine = this.#machine(id);
    if (machine.up) return;
    this.network.disconnect(machine);
    machine.incarnation++;
    machine.up = true;
    machine.running = undefined;
    const host = new SimulatedHost(this.#parts, machine);
    machine.host = host;
    this.#timeline.schedule(this.now, "start", machine, machine.incarnation, machine.incarnation, () => {
      const release = this.#options.nextRelease && { text: `release ${machine.release}` };
      this.trace?.add({ what: "started", node: id, ...release });
      // A crash is too early for this, because the process still runs to the end of its event.
      this.#stateDisks.get(machine)?.release();
      if (host.stateDisk) this.#stateDisks.set(machine, host.stateDisk);
      void this.#boot(machine, host);
    });
  }

  async #boot(machine: Machine, host: SimulatedHost): Promise<void> {
    const { incarnation } = machine;
    machine.hasRun = true;
    try {
      const running = await this.#options[machine.release === 1 ? "start" : "nextRelease"]!(host, this.ids);
      if (machine.leads(incarnation)) machine.running = running ?? {};
    } catch (error) {
      if (machine.leads(incarnation)) this.#fail(machine, "did not start", error);
    }
  }

  /** Ends a node's process at once, in the middle of what it does. */
  crash(id: NodeId, kind: CrashKind = "power"): void {
    const machine = this.#machine(id);
    if (!machine.up) return;
    this.network.disconnect(machine);
    machine.up = false;
    machine.held = undefined;
    machine.running = undefined;
    machine.host = undefined;
    if (kind === "power") machine.platter.powerFailure();
    else this.#hints?.processEnded(machine);
    this.trace?.add({ what: "crashed", node: id, text: kind });
  }

  /** Installs a release: 2 upgrades a node, and 1 rolls it back. Kills and restarts the node if it is up. */
  deploy(id: NodeId, release: Release): void {
    const machine = this.#machine(id);
    if (release !== 1 && release !== 2)
      throw new WorldOptionsError(`The release must be 1 or 2, not ${String(release)}.`);
    if (!this.#options.nextRelease)
      throw new WorldOptionsError("The program has only one release. Set the option nextRelease.");
    const wasUp = machine.up;
    this.crash(id, "process");
    machine.release = release;
    if (wasUp) this.start(id);
  }

  /** Replaces the disk of a node that is down with an empty one. */
  wipe(id: NodeId): void {
    const machine = this.#machine(id);
    if (machine.up) throw new WorldOptionsError(`Node ${id} is up: crash it before you replace its disk.`);
    machine.platter.replace();
    machine.wiped = machine.incarnation;
    machine.restored = 0;
    this.trace?.add({ what: "note", node: id, text: "disk replaced by an empty one" });
  }

  /** Copies the disk of a node, whether it is running or not. */
  backUp(id: NodeId): DiskCopy {
    this.trace?.add({ what: "note", node: id, text: "disk copied" });
    return this.#machine(id).platter.copy();
  }

  /** Restores the disk of a node that is down from a copy. */
  restore(id: NodeId, copy: DiskCopy): void {
    const machine = this.#machine(id);
    if (machine.up) throw new WorldOptionsError(`Node ${id} is up: crash it before you restore its disk.`);
    machine.platter.restore(copy);
    // The copy may be older than a wipe, and its epochs must not repeat.
    machine.wiped = 0;
    machine.restored = machine.incarnation + 1;
    machine.adopted = 0;
    this.trace?.add({ what: "note", node: id, text: "disk restored from a copy" });
  }

  /** Does what `adoptFolder` does, on a node that is down. `restore` and `wipe` cancel it. */
  adopt(id: NodeId): void {
    const machine = this.#machine(id);
    if (machine.up) throw new WorldOptionsError(`Node ${id} is up: crash it before you adopt its disk.`);
    machine.restored = machine.incarnation + 1;
    machine.adopted = machine.restored;
    this.trace?.add({ what: "note", node: id, text: "disk adopted" });
  }

  /** Holds back a node's events, like a garbage collection, a blocked event loop or a stopped virtual machine. */
  pause(id: NodeId): void {
    const machine = this.#machine(id);
    if (!machine.up || machine.held) return;
    this.network.catchUp(machine);
    machine.held = [];
    machine.pausedAt = this.now;
    this.trace?.add({ what: "paused", node: id });
  }

  /** Ends a pause: the node receives all missed events at once. With `stopped`, its clock was stopped, too. */
  resume(id: NodeId, stopped = false): void {
    const machine = this.#machine(id);
    const { held } = machine;
    if (!held) return;
    this.network.catchUp(machine);
    machine.held = undefined;
    if (stopped) machine.clock.stoodStill(this.now - machine.pausedAt);
    held.forEach((event, i) => {
      // Held events keep their order, even with `shuffle`.
      const at = this.now + i * orderGapMs;
      this.#timeline.schedule(at, event.kind, machine, event.life, event.salt, () => {
        const { act } = event;
        event.act = undefined;
        act?.();
      });
    });
    machine.caughtUpAt = this.now + held.length * orderGapMs;
    this.trace?.add({ what: "resumed", node: id });
  }

  /** Crashes a node the `nth` time that it reaches a named point from now on. Without `point`, any point counts. */
  crashAt(
    id: NodeId,
    point: string | undefined,
    nth = 1,
    then?: () => void,
    kind: CrashKind = "power",
  ): void {
    this.points.trap(this.#machine(id).id, point, nth, () => {
      this.crash(id, kind);
      then?.();
    });
  }

  #reached(machine: Machine, point: string): void {
    this.trace?.add({ what: "reached", node: machine.id, text: point });
    this.points.reached(machine.id, point);
  }

  #fail(machine: Machine | undefined, how: NodeFailure["how"], error: unknown): void {
    this.failures.push({ node: machine?.id, how, error, atMs: this.now });
    this.trace?.add({ what: "failed", node: machine?.id, text: `${how}: ${String(error)}` });
    if (machine) this.crash(machine.id, "process");
  }

  // --- Clocks and disks --------------------------------------------------------------------------------------------

  /** Makes a node's clocks run fast (above 0) or slow, in parts per million. */
  drift(id: NodeId, ppm: number): void {
    this.#machine(id).clock.drift(ppm, this.now);
  }

  /** Makes a node's wall clock jump. */
  jump(id: NodeId, byMs: number): void {
    this.#machine(id).clock.offsetMs += byMs;
  }

  /** The disk of a node, to inject faults. */
  platter(id: NodeId): Platter {
    return this.#machine(id).platter;
  }

  // --- Links -------------------------------------------------------------------------------------------------------

  /** Cuts links until the returned function is called. */
  cut(pairs: readonly Pair[]): () => void {
    return this.disturb({ pairs, factor: Number.POSITIVE_INFINITY });
  }

  /** Splits the nodes into groups that cannot reach each other, until the returned function is called. */
  partition(...groups: readonly (readonly NodeId[])[]): () => void {
    const pairs: Pair[] = [];
    for (const one of groups)
      for (const other of groups)
        if (one !== other) for (const a of one) for (const b of other) pairs.push([a, b]);
    return this.cut(pairs);
  }

  /** Gives a node a hint that a peer is unreachable, whether that is true or not. Needs the option `hints`. */
  hint(id: NodeId, about: NodeId): void {
    if (!this.#hints) throw new WorldOptionsError("This world gives no hints. Set the option hints to {}.");
    this.on(id, () => this.#machine(id).host.transport.hint(about), "world");
  }

  /** Ends false and late hints. */
  mendHints(): void {
    this.#hints?.mend();
  }

  disturb(disturbance: Disturbance): () => void {
    this.network.disturb(disturbance);
    return () => this.network.lift(disturbance);
  }
}

/** With more nodes a world is too slow to be useful. */
const nodesMax = 10_000;

/** Names of nodes: n1, n2, ... for a number. Throws `WorldOptionsError`. */
export function namesOf(nodes: number | readonly NodeId[]): readonly NodeId[] {
  const names = typeof nodes === "number" ? Array.from({ length: nodes }, (_, i) => `n${i + 1}`) : nodes;
  if (names.length === 0 || names.length > nodesMax || new Set(names).size !== names.length)
    throw new WorldOptionsError(`A world must have 1 to ${nodesMax} nodes with different names.`);
  return names;
}
