import { seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { WorldOptionsError } from "../errors.ts";
import type { Event } from "../machine.ts";
import type { Invariant, Operation, Script, Stage, Suite } from "../suite.ts";
import { hashText } from "../time/digest.ts";
import type { Trace } from "../world/trace.ts";
import type { SimulatedWarning } from "../world/warnings.ts";
import { type NodeFailure, namesOf, World, type WorldOptions } from "../world/world.ts";
import { type Answers, countAnswers, findSilent } from "./answers.ts";
import { Clients } from "./clients.ts";
import { type CountedException, Exceptions } from "./exceptions.ts";
import { Members } from "./members.ts";
import { Nemesis } from "./nemesis.ts";
import type { Overlap } from "./overlap.ts";
import type { Plan } from "./plan.ts";

/** A violation. Two violations of the same `kind` count as equal when a plan is shrunk. */
export interface Violation {
  /** `invariant <name>`, `node failed`, `ambient use`, `history`, `no progress`, `no convergence` or `too many events`. */
  readonly kind: string;
  readonly message: string;
  readonly atMs: number;
  readonly node?: NodeId | undefined;
  readonly cause?: unknown;
}

/** The result of a run. */
export interface Outcome<Call = unknown> {
  readonly violation: Violation | undefined;
  /** Equal runs have equal digests. */
  readonly digest: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly history: readonly Operation<Call>[];
  /** How many calls of each kind were made, and how many were answered. */
  readonly answers: ReadonlyMap<string, Answers>;
  /** How many faults of each kind occurred. Faults of the network's model, such as lost messages, are not counted. */
  readonly faults: ReadonlyMap<string, number>;
  /** How many calls overlapped a fault. */
  readonly overlap: Overlap;
  /** What the run has tolerated, by name. */
  readonly exceptions: ReadonlyMap<string, CountedException>;
  /** Whether the run has skipped the check of progress. One of the `exceptions` says why. */
  readonly skippedProgress: boolean;
  /** Nodes that stopped themselves, whether allowed to or not. */
  readonly failures: readonly NodeFailure[];
  /** The distinct warnings of the hosts, and each line that has met an `AmbientUseError`. Every run has this list. */
  readonly warnings?: readonly SimulatedWarning[];
  /** The named points that were reached, and how often. */
  readonly points: ReadonlyMap<string, number>;
  readonly trace: Trace | undefined;
}

export interface RunOptions {
  /** Keeps a trace, for reports. Default: false. */
  readonly trace?: boolean;
  /** Describes a message for the trace. Default: as the suite does. */
  readonly describe?: Suite<unknown>["describe"];
  readonly onEvent?: (event: Event, digest: number) => void;
  /** A run with more events than this is aborted. Default: 20,000,000. */
  readonly eventsMax?: number;
}

/** The client that makes the probe in the second phase. */
const probeClient = 0;
/** Raft, Multi-Paxos and Zab say this in the errors of a group that has not begun. */
const firstStartText = "A new group waits until all";
const probeEveryMs = 200;
const callTimeoutMs = 5_000;
/** On slow links, a call may take this many mean delays of the slowest one. */
const delaysPerCall = 15;
/** The first of the clients that repeat calls. The others have lower numbers. */
const firstAgain = -1;
/** The first of the clients that make the final calls. The others have lower numbers. */
const firstFinal = -1_000;
/** A plan with at least this many calls must have an answer. Shorter plans may replay only a single moment. */
const callsThatTell = 20;

export function runPlan<Node, Call>(
  suite: Suite<Node, Call>,
  plan: Plan<Call>,
  options: RunOptions = {},
): Promise<Outcome<Call>> {
  return new Run(suite, plan, options).run();
}

/** Gives each link its own latency, if the plan has a `spread`. */
function linkModels({ seed, network, spread = 1 }: Plan): NonNullable<WorldOptions<never>["network"]> {
  if (spread === 1) return network;
  const random = seededRandom(seed).fork("spread");
  const { delay } = network;
  return (from, to) => {
    const factor = 1 + (spread - 1) * random.fork(`${from}>${to}`).float();
    return { ...network, delay: { minMs: delay.minMs * factor, meanMs: delay.meanMs * factor } };
  };
}

class Run<Node, Call> {
  readonly #suite: Suite<Node, Call>;
  readonly #plan: Plan<Call>;
  readonly #world: World<Node>;
  readonly #invariants: readonly Invariant<Node>[];
  readonly #nemesis: Nemesis;
  readonly #clients: Clients<Node, Call>;
  readonly #members: Members<Node> | undefined;
  readonly #eventsMax: number;
  readonly #script: Script<Node, Call> | undefined;
  readonly #exceptions: Exceptions;
  readonly #except = (name: string): void => this.#exceptions.count(name);
  #violation: Violation | undefined;
  #failuresSeen = 0;
  #skippedProgress = false;
  #healedAt: number | undefined;
  #settledAt: number | undefined;

  constructor(suite: Suite<Node, Call>, plan: Plan<Call>, options: RunOptions) {
    this.#suite = suite;
    this.#plan = plan;
    this.#eventsMax = options.eventsMax ?? 20_000_000;
    this.#invariants = suite.invariants?.() ?? [];
    this.#exceptions = new Exceptions(suite.exceptions);
    this.#script = suite.script?.(plan);
    const { describe = suite.describe } = options;
    const timeoutMs = suite.callTimeoutMs ?? callTimeoutMs;
    const members =
      suite.members &&
      new Members(suite.members, namesOf(plan.nodes), timeoutMs, (kind) => this.#nemesis.count(kind));
    this.#members = members;
    // A fault may start the machine of a node that is no member. Its start then never ends.
    const startWith =
      (start: Suite<Node>["node"]): WorldOptions<Node>["start"] =>
      (host, nodes) =>
        members?.ids.has(host.id) === false
          ? new Promise<never>(() => {})
          : start.call(suite, host, members?.first ?? nodes, plan.settings ?? {});
    this.#world = new World<Node>({
      seed: plan.seed,
      nodes: [...namesOf(plan.nodes), ...(this.#script?.machines ?? [])],
      start: startWith(suite.node),
      nextRelease: suite.nextRelease && startWith(suite.nextRelease),
      network: linkModels(plan),
      disk: plan.disk,
      hints: plan.hints,
      observe: (node, id) => {
        this.#check(node, id);
        this.#nemesis.observe(node, id);
      },
      ...(options.trace ? { trace: true } : {}),
      ...(describe ? { describe } : {}),
      ...(options.onEvent ? { onEvent: options.onEvent } : {}),
      ...this.#script?.world,
    });
    this.#nemesis = new Nemesis(
      this.#world as World<unknown>,
      suite.isChief && ((node) => suite.isChief!(node as Node)),
      suite.hasCaughtUp && ((node) => suite.hasCaughtUp!(node as Node)),
    );
    this.#clients = new Clients(this.#world, suite.workload, timeoutMs);
    for (const step of plan.steps) {
      const salt = hashText(JSON.stringify(step));
      if (step.do === "add" || step.do === "remove") members?.plan(this.#world, step, salt);
      else if (step.do !== "call") this.#nemesis.plan(step, salt);
      else if (!this.#script)
        this.#clients.plan(step, salt, members && (() => members.standIn(step.node, step.client)));
    }
  }

  async run(): Promise<Outcome<Call>> {
    try {
      await (this.#script ? this.#follow(this.#script) : this.#runPhases());
      return this.#outcome();
    } finally {
      this.#world[Symbol.dispose]();
    }
  }

  async #runPhases(): Promise<void> {
    const stop = (): boolean => this.#stop();
    await this.#world.run(this.#plan.durationMs, stop);
    if (!this.#violation) await this.#live(stop);
    if (!this.#violation) this.#judge();
  }

  async #follow(script: Script<Node, Call>): Promise<void> {
    const stage: Stage<Node> = {
      world: this.#world,
      stop: () => this.#stop(),
      violate: (kind, message) => this.#violate(kind, message),
      except: this.#except,
      skipProgress: (name) => this.#skipProgress(name),
      count: (fault) => this.#nemesis.count(fault),
      heal: (nodes) => {
        this.#nemesis.freeze();
        this.#nemesis.heal(nodes);
      },
    };
    await script.run(stage);
    this.#stop();
  }

  #skipProgress(exception: string): void {
    this.#exceptions.count(exception);
    this.#skippedProgress = true;
  }

  #outcome(): Outcome<Call> {
    const world = this.#world;
    const { history } = this.#script ?? this.#clients;
    const dueTimes = this.#plan.steps.flatMap((step) => (step.do === "call" ? step.atMs : []));
    return {
      violation: this.#violation,
      digest: world.digest,
      events: world.events,
      virtualMs: world.now,
      history,
      answers: countAnswers(history, this.#suite.workload),
      faults: this.#nemesis.faults,
      overlap: this.#nemesis.times.overlapOf(history, dueTimes),
      exceptions: this.#exceptions.counts,
      skippedProgress: this.#skippedProgress,
      failures: world.failures,
      warnings: world.warnings,
      points: world.points.counts,
      trace: world.trace,
    };
  }

  #violate(kind: string, message: string, more: { node?: NodeId | undefined; cause?: unknown } = {}): void {
    if (this.#violation) return;
    if (typeof message !== "string")
      throw new WorldOptionsError(
        `The check of "${kind}" returned ${String(message)}. Return a string that says what is wrong, or undefined.`,
      );
    this.#violation = { kind, message, atMs: this.#world.now, ...more };
    const text = `VIOLATION: ${kind}: ${message.split("\n")[0]}`;
    this.#world.trace?.add({ what: "note", node: more.node, text });
  }

  #check(node: Node, id: NodeId): void {
    for (const invariant of this.#invariants) {
      const wrong = invariant.check(node, id, this.#except, this.#world.now);
      if (wrong !== undefined) this.#violate(`invariant ${invariant.name}`, wrong, { node: id });
    }
  }

  #stop(): boolean {
    const { failures, events } = this.#world;
    while (this.#failuresSeen < failures.length) {
      const failure = failures[this.#failuresSeen++]!;
      const { node, how, error: cause } = failure;
      const exception = this.#nemesis.onStopped(failure);
      if (exception !== undefined) this.#exceptions.count(exception);
      else if (this.#mayStop(failure)) this.#exceptions.count("allowed-stop");
      else this.#violate("node failed", `${how}: ${String(cause)}`, { node, cause });
    }
    if (this.#clients.ambientUse) {
      const { node, call, error: cause } = this.#clients.ambientUse;
      this.#violate("ambient use", `the call ${JSON.stringify(call)} threw ${String(cause)}`, {
        node,
        cause,
      });
    }
    if (events > this.#eventsMax)
      this.#violate("too many events", `more than ${this.#eventsMax} events by ${this.#world.now} ms`);
    return this.#violation !== undefined;
  }

  #mayStop({ node, how, error }: NodeFailure): boolean {
    return node !== undefined && how !== "threw" && this.#suite.mayStop?.(error, node) === true;
  }

  /** The second phase: a call to the healthy nodes must succeed, and they must agree at the end. */
  async #live(stop: () => boolean): Promise<void> {
    const world = this.#world;
    const { livenessMs } = this.#plan;
    if (livenessMs === 0) return this.#skipProgress("no-second-phase");
    const { heals, healsLostDisks } = this.#suite;
    const members = this.#members;
    const healthy = this.#nemesis.drawCore(
      world.random.fork("core"),
      heals === "all" || members !== undefined,
      (lost) => healsLostDisks?.(lost, world.ids) ?? false,
    );
    if (healthy === undefined) return this.#skipProgress("lost-disks");
    this.#nemesis.heal(healthy);
    this.#healedAt = world.now;
    if (members?.unfinished) await this.#until(() => stop() || !members.unfinished);
    if (members?.unfinished) return this.#violate("no progress", members.unfinished);
    const core = healthy.filter((id) => members?.ids.has(id) ?? true);
    const draws = world.random.fork("probes");
    const { workload } = this.#suite;
    const probe = (index: number): Call =>
      workload.probe ?? workload.draw(draws, { client: probeClient, index });
    this.#repeat(probeClient, core, 0, probe);
    await this.#untilAnswered(() => stop() || this.#clients.succeeded(probeClient));
    if (this.#violation) return;
    // A new log begins only once all its voters are up, and the faults may have prevented that so far.
    const isNew =
      !this.#clients.succeeded(probeClient) &&
      `${this.#clients.lastErrorOf(probeClient)}`.includes(firstStartText);
    const all =
      isNew && healthy.length < world.ids.length && this.#nemesis.drawCore(draws, true, () => false);
    if (all) {
      this.#exceptions.count("first-start");
      this.#nemesis.heal(all);
      await this.#untilAnswered(() => stop() || this.#clients.succeeded(probeClient));
      if (this.#violation) return;
    }
    const lastError = this.#clients.lastErrorOf(probeClient);
    if (!this.#clients.succeeded(probeClient))
      return this.#violate(
        "no progress",
        `no call to ${core.join(", ")} succeeded within ${livenessMs} ms, although these nodes are healthy${lastError ? `: ${lastError}` : ""}`,
      );
    await this.#askAgain(core, stop);
    await this.#converge(core, stop);
    await this.#callFinally(core, stop);
  }

  /** Gives the healthy nodes `livenessMs` to get somewhere. */
  #until(isOver: () => boolean): Promise<void> {
    return this.#world.run(this.#world.now + this.#plan.livenessMs, isOver);
  }

  /** A plan's `spread` outlasts its faults. If its links are too slow for the suite's timeout, the calls get a second try. */
  async #untilAnswered(isOver: () => boolean): Promise<void> {
    await this.#until(isOver);
    const { network, spread = 1 } = this.#plan;
    if (spread === 1 || isOver()) return;
    const slowestMs = spread * (network.delay.minMs + network.delay.meanMs);
    if (this.#clients.extendTimeout(Math.ceil(delaysPerCall * slowestMs))) await this.#until(isOver);
  }

  async #converge(core: readonly NodeId[], stop: () => boolean): Promise<void> {
    const world = this.#world;
    const { livenessMs } = this.#plan;
    const { converged } = this.#suite;
    if (this.#violation || converged === undefined) return;
    const agree = (): boolean => {
      const nodes = core.map((id) => world.node(id)).filter((node) => node !== undefined);
      return nodes.length === core.length && converged(nodes);
    };
    await this.#until(() => stop() || agree());
    if (!this.#violation && !agree())
      this.#violate("no convergence", `${core.join(", ")} did not agree within ${livenessMs} ms`);
  }

  /** Makes the workload's final calls on each healthy node, once the other calls have ended and had time to spread. */
  async #callFinally(core: readonly NodeId[], stop: () => boolean): Promise<void> {
    const world = this.#world;
    const clients = this.#clients;
    const { livenessMs } = this.#plan;
    const { final } = this.#suite.workload;
    if (this.#violation || final === undefined) return;
    clients.dropQueued();
    await world.run(world.now + (this.#suite.callTimeoutMs ?? callTimeoutMs), () => stop() || clients.isIdle);
    await world.run(world.now + (final.afterMs ?? 0), stop);
    if (this.#violation) return;
    this.#settledAt = world.now;
    const calls = core
      .flatMap((node) => final.calls.map((call) => ({ node, call })))
      .map((each, i) => ({ ...each, client: firstFinal - i }));
    for (const { client, node, call } of calls) this.#repeat(client, [node], 0, () => call);
    const unanswered = () => calls.find(({ client }) => !clients.succeeded(client));
    await this.#until(() => stop() || unanswered() === undefined);
    const still = unanswered();
    if (still === undefined) return;
    this.#violate(
      "no progress",
      `the final call ${JSON.stringify(still.call)} was not answered within ${livenessMs} ms: ${clients.lastErrorOf(still.client) ?? "it is still waiting"}`,
      { node: still.node },
    );
  }

  /** Makes a call every 200 ms until one succeeds, at each healthy node in turn, beginning with the `first`. */
  #repeat(client: number, core: readonly NodeId[], first: number, callOf: (turn: number) => Call): void {
    const world = this.#world;
    let turn = first;
    const call = (): void => {
      if (this.#clients.succeeded(client)) return;
      this.#clients.call(client, core[turn % core.length]!, callOf(turn++));
      world.at(world.now + probeEveryMs, call);
    };
    world.at(world.now, call);
  }

  /**
   * Once the cluster is healthy, repeats the calls that were never answered. Otherwise a kind of call that always fails would
   * leave no history to check, and the run would look correct.
   */
  async #askAgain(core: readonly NodeId[], stop: () => boolean): Promise<void> {
    const world = this.#world;
    const clients = this.#clients;
    const silent = findSilent(clients.history, this.#suite.workload, world.random.fork("silent"));
    for (const [i, { call }] of silent.entries()) this.#repeat(firstAgain - i, core, i, () => call);
    const answered = (i: number): boolean => clients.succeeded(firstAgain - i);
    if (silent.length > 0) await this.#untilAnswered(() => stop() || silent.every((_, i) => answered(i)));
    const still = silent.find((_, i) => !answered(i));
    if (this.#violation || still === undefined) return;
    const said = clients.lastErrorOf(firstAgain - silent.indexOf(still));
    this.#violate(
      "no progress",
      `none of ${still.asked} calls ${still.whose} was answered, not even within ${this.#plan.livenessMs} ms after ${core.join(", ")} became healthy: ${said ?? "they are still waiting"}`,
    );
  }

  #judge(): void {
    const { history } = this.#clients;
    const settled = this.#settledAt === undefined ? {} : { settledAt: this.#settledAt };
    const wrong = this.#suite.workload.judge?.(history, {
      healedAt: this.#healedAt,
      ...settled,
      except: this.#except,
    });
    if (wrong !== undefined) return this.#violate("history", wrong);
    const calls = this.#plan.steps.filter((step) => step.do === "call").length;
    // If nodes were allowed to stop, or too many disks have lost data, there may be no node that can answer.
    if (this.#world.failures.length > 0 || this.#exceptions.counts.has("lost-disks")) return;
    if (calls < callsThatTell || history.some(({ outcome }) => outcome === "ok")) return;
    this.#violate("no progress", `none of ${calls} calls was answered, so there is nothing to check`);
  }
}
