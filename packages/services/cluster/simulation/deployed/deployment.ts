import { type Host, type NodeId, type Random, StoppedError } from "@coterie/host";
import { type CrashKind, type Operation, type Stage, type World, watchTimers } from "@coterie/simulation";
import { isDamage, isDiskFull } from "@coterie/storage/errors";
import type { ClusterStatus } from "../../src/index.ts";
import { Origin } from "../../src/node/founding/origin.ts";
import type { NodeStartOptions } from "../../src/node/start-options.ts";
import { recoverOn } from "../../src/recovery/recovery.ts";
import type { Effect } from "../workload/application.ts";
import { outcomeOf } from "../workload/audit.ts";
import type { Call } from "../workload/calls.ts";
import { SimulatedBucket } from "./bucket.ts";
import { type Attempt, Ledger } from "./ledger.ts";
import { type Environment, type Process, startApplication, startClient, startNode } from "./processes.ts";
import { clients, type DeployedSettings, backupKey as key } from "./settings.ts";
import { isFaultError, isRefusal, Windows } from "./windows.ts";

/** Ends a world. */
export class Violation extends Error {
  readonly kind: string;

  constructor(kind: string, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** The time in which a healthy cluster must do anything that a world waits for. */
export const progressMs = 60_000;
const callMs = 5_000;
const isVerbose: boolean = process.env.DEPLOYED_LOG !== undefined;

/** The machines of one world, and what their operator knows. Its methods wait in virtual time. */
export class Deployment implements Environment {
  readonly stage: Stage<Process>;
  readonly world: World<Process>;
  readonly settings: DeployedSettings;
  readonly random: Random;
  readonly windows: Windows;
  readonly ledger: Ledger;
  readonly cleanup: DisposableStack = new DisposableStack();
  bucket: SimulatedBucket = new SimulatedBucket();
  /** The nodes that should run. */
  nodes: readonly NodeId[];
  founders: readonly NodeId[];
  /** The clients that should run. */
  clients: readonly NodeId[] = Object.keys(clients);
  /** Machines that stay down even if a fault ends. */
  readonly keptDown: Set<NodeId> = new Set();
  /** The node that has lost data, until it is ready again. Its vote may not count. */
  rebuilding: NodeId | undefined;
  /** All calls, with what their callers were told. */
  readonly told: Operation<Call>[];
  /** The same calls, with the effects that the current cluster must show. */
  history: Operation<Call>[] = [];
  /** Nodes on whose disk a bit has flipped. */
  readonly damaged: Set<NodeId> = new Set();
  /** An earlier copy of each node's folder. */
  readonly copies: Map<NodeId, ReturnType<World<Process>["backUp"]>> = new Map();
  /** Created tokens by their texts, with the times at which their creation and revocation were confirmed. */
  readonly tokens: Map<string, { readonly createdAt: number; revokedAt?: number }> = new Map();
  /** The latest backup file, and when it was taken. */
  file: { readonly chunks: readonly Uint8Array[]; readonly from: number; readonly to: number } | undefined;
  restore: ((host: Host) => Pick<NodeStartOptions, "restore" | "continuousRestore">) | undefined;
  /** The node that recovers its folder at its next start. */
  survivor: NodeId | undefined;
  /** The log lines of all machines. */
  readonly log: string[] = [];
  /** A machine that restores the backup while the cluster runs. */
  staging: NodeId | undefined;
  /** The identity of the nodes' folders, in worlds that move them. */
  mark: string | undefined;
  /** Whether an object has vanished from the bucket. */
  hasLostObject = false;
  lastId = 200;
  /** Whether the faults have ended on all machines. */
  isCalm = false;
  /** Whether the cluster may refuse writes because of full disks. */
  mayBeFull = false;
  /** A world that must become idle declares its schedule only afterwards. */
  hasSchedule: boolean;
  /** The sum of all jumps of wall clocks. */
  skewMs = 0;
  /** The wall time at the world's start, once the clocks have been set. */
  #beganAt: number | undefined;
  readonly #timers: WeakMap<Process, ReadonlySet<unknown>> = new WeakMap();

  constructor(stage: Stage<Process>, settings: DeployedSettings, nodes: number, told: Operation<Call>[]) {
    this.stage = stage;
    this.world = stage.world;
    this.settings = settings;
    this.told = told;
    this.random = stage.world.random.fork("deployment");
    this.nodes = stage.world.ids.slice(0, nodes);
    this.windows = new Windows(stage);
    this.hasSchedule = settings.procedure !== "stay idle";
    this.ledger = new Ledger(stage, this.windows);
    this.founders = this.nodes.slice(0, 3);
    if (settings.procedure === "move the folders") this.mark = "the first place";
  }

  /** The node that uploads the backup of a healthy cluster: the leader with the highest term that any node knows. */
  get uploader(): NodeId {
    const views = this.nodes.flatMap((id) => this.status(id)?.groups.cluster ?? []);
    return views.filter(({ leader }) => leader).sort((a, b) => b.term - a.term)[0]!.leader!;
  }

  /** The option with which a node restores the continuous backup. */
  fromBucket(host: Host, at?: number): Pick<NodeStartOptions, "continuousRestore"> {
    return { continuousRestore: { settings: () => ({ bucket: this.bucket.at(host), key, at }) } };
  }

  note(id: NodeId, text: string): void {
    this.log.push(text);
    if (isVerbose) console.error(`${(this.world.now / 1_000).toFixed(3)} ${id}: ${text}`);
    this.world.trace?.add({ what: "note", text: `${id}: ${text}` });
  }

  /** Whether a caller tries again after this error. `#judge` demands a window for it. */
  isTransient(error: unknown): boolean {
    return isFaultError(error) || (this.mayBeFull && isRefusal(error));
  }

  /** Reports a failure outside the windows, or of another class than a fault's. A process that ends may fail its own calls. */
  #judge(process: Process, what: string, from: number, error: Error): void {
    const { id } = process.host;
    const isClosed = process.isClosing && ["StoppedError", "DocumentsFullError"].includes(error.name);
    if (isClosed || this.world.host(id) !== process.host) return this.stage.except("failure-by-own-end");
    const text = `${what} at ${id}, begun at ${from} ms: ${error}`;
    if (!isFaultError(error) && !isRefusal(error)) this.stage.violate("unexpected error", text);
    else if (!this.windows.allow(id, error, from))
      this.stage.violate("failure without a cause", `${text}\n${this.#describe()}`);
  }

  /** Enters an attempt of a job or a step in the ledger, and runs it. */
  async track<Value>(process: Process, effect: Effect, act: () => Promise<Value>): Promise<Value> {
    const { world } = this;
    const attempt: Attempt = { ...effect, machine: process.host.id, from: world.now };
    this.note(process.host.id, `runs ${effect.name} with the key ${effect.key}`);
    const wrong = this.ledger.record(attempt);
    if (wrong) this.stage.violate("repeated effect", wrong);
    try {
      return await act();
    } catch (error) {
      this.note(process.host.id, `${effect.name}: ${error}`);
      // If the cluster has taken the work away, the ledger judges the repeat.
      if (effect.signal.aborted) throw error;
      attempt.lostBy ??= "failed-attempt";
      this.#judge(process, effect.name, attempt.from, error as Error);
      throw error;
    } finally {
      attempt.to = world.now;
    }
  }

  /** Counts what the operator does. */
  did(what: string, id: NodeId = "operator"): void {
    this.stage.count(what);
    this.note(id, what);
  }

  /** Starts the program of a machine. */
  boot(host: Host): Process {
    const { id } = host;
    const process: Process = { host };
    this.#setClock(host);
    if (this.mark) host.founderMarks = () => [this.mark!];
    host.health!.watch((text) => {
      this.note(id, text);
      const { health_damage_found: found, health_repairs: repairs } = host.metrics!();
      if (found! + repairs! !== 0 && !this.damaged.has(id))
        this.stage.violate("repair without damage", `${id}: ${text}`);
    });
    this.#timers.set(process, watchTimers(host.clock));
    if (this.keptDown.has(id) || ![...this.nodes, ...this.clients, this.staging].includes(id))
      this.world.crash(id, "process");
    else void this.#run(process);
    return process;
  }

  async #run(process: Process): Promise<void> {
    const { host } = process;
    const { id } = host;
    const from = this.world.now;
    this.note(id, "starts");
    try {
      if (id === this.survivor) await recoverOn(host.disk, id, true);
      if (id === this.staging)
        return await startNode(process, this, { founders: [id], ...this.fromBucket(host) });
      if (id in clients) await startClient(process, this);
      else
        await startNode(process, this, {
          founders: this.founders.includes(id) ? this.founders : [],
          ...this.restore?.(host),
        });
      if (id !== "admin") await startApplication(process, this);
      this.note(id, "has started");
    } catch (error) {
      if (process.isClosing || this.world.host(id) !== host) return;
      this.note(id, `has not started: ${error}`);
      if (isDamage(error) && this.damaged.has(id) && !(await Origin.open(host)).isDecided) {
        this.stage.except("damage-before-founding");
        this.world.crash(id);
        this.world.wipe(id);
        return this.world.start(id);
      }
      // `openCluster` repeats such a start.
      if (isDiskFull(error) && !process.cluster) return this.restart(id, "process", 1_000);
      if (!this.isTransient(error) || !(process.cluster || id in clients)) return host.fail(error as Error);
      this.#judge(process, "the start", from, error as Error);
      // A program whose first calls time out exits, and its supervisor starts it again.
      await this.restart(id, "process", 100);
    }
  }

  /** Makes all wall clocks agree, also those of machines that start later. */
  setClocks(beganAt: number): void {
    this.#beganAt = beganAt;
    for (const id of this.world.ids) this.#setClock(this.world.host(id));
  }

  #setClock(host: Host | undefined): void {
    if (host && this.#beganAt) this.world.jump(host.id, this.#beganAt + this.world.now - host.clock.wall());
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.at(this.world.now + ms, resolve));
  }

  status(id: NodeId): ClusterStatus | undefined {
    return this.world.node(id)?.node?.status();
  }

  timersOf(process: Process): number {
    return this.#timers.get(process)!.size;
  }

  /** Like `probe`, and a transient error needs a window. The caller must handle or throw any other error. */
  on<Value>(
    id: NodeId,
    act: (process: Required<Process>) => Value | Promise<Value>,
    what = "a call",
  ): Promise<Value> {
    const from = this.world.now;
    return this.probe(id, async (process) => {
      try {
        return await act(process);
      } catch (error) {
        if (this.isTransient(error)) this.#judge(process, what, from, error as Error);
        throw error;
      }
    });
  }

  /** Runs `act` in a machine's process. Throws if that process has not started, or ends before `act` does. */
  async probe<Value>(
    id: NodeId,
    act: (process: Required<Process>) => Value | Promise<Value>,
  ): Promise<Value> {
    const { world } = this;
    const process = world.node(id);
    if (!process?.cluster || !(process.application || id === "admin"))
      throw new StoppedError(`${id} has not started.`);
    const { promise, resolve, reject } = Promise.withResolvers<Value>();
    let isOver = false;
    const watch = (): void => {
      if (world.node(id) !== process) reject(new StoppedError(`${id} has ended.`, { mayCommit: true }));
      else if (!isOver) world.at(world.now + 500, watch);
    };
    watch();
    world.on(id, async () => {
      const result = (async () => act(process as Required<Process>))();
      await result.catch(() => {});
      isOver = world.node(id) === process;
      if (isOver) world.at(world.now, () => resolve(result));
    });
    return promise;
  }

  /** Makes a call of the workload, and records it. The process first awaits `before`. Returns the error as a text. */
  async call(id: NodeId, input: Call, before?: () => Promise<void>): Promise<string | undefined> {
    const { world } = this;
    if (!world.node(id)?.application || world.node(id)?.isClosing) {
      if (!this.isCalm) this.stage.except("dropped-call");
      return `${id} has not started`;
    }
    const operation: Operation<Call> = {
      process: `${input.id}@${id}`,
      input,
      invokedAt: world.now,
      outcome: "unknown",
    };
    const process = world.node(id)!;
    this.told.push(operation);
    this.history.push(operation);
    try {
      const output = await this.on(
        id,
        async ({ application }) => {
          if (before) await before();
          return application.perform(input, { timeoutMs: callMs });
        },
        input.op,
      );
      Object.assign(operation, { outcome: "ok", output, completedAt: world.now });
      world.mix(`${JSON.stringify(output)}`);
      this.note(id, `${input.op} ${input.id}: ${JSON.stringify(output)}`);
      return undefined;
    } catch (error) {
      Object.assign(operation, { outcome: outcomeOf(input, error), completedAt: world.now });
      const text = `${input.op} ${input.id} at ${id}: ${error}`;
      this.note(id, text);
      if (world.node(id) !== process) this.stage.except("failure-by-own-end");
      // This is how a document server refuses calls while it closes.
      const isClosed = process.isClosing && (error as Error).name === "DocumentsFullError";
      if (!this.isTransient(error) && !isClosed)
        this.stage.violate("unexpected error", `${text}\n${(error as Error).stack}`);
      return text;
    }
  }

  /** Repeats `check` until it finds nothing wrong. Throws a `Violation` of this kind once the time is over. */
  async until(
    kind: string,
    check: () => string | undefined | Promise<string | undefined>,
    withinMs: number = progressMs,
  ): Promise<void> {
    const end = this.world.now + withinMs;
    for (let pauseMs = 100; ; pauseMs = Math.min(1_000, 2 * pauseMs)) {
      const wrong = await (async () => check())().catch((error: unknown) => {
        if (error instanceof Violation || !this.isTransient(error)) throw error;
        return String(error);
      });
      if (wrong === undefined) return;
      if (this.world.now >= end)
        throw new Violation(kind, `after ${withinMs} ms: ${wrong}\n${this.#describe()}`);
      await this.sleep(pauseMs);
    }
  }

  #describe(): string {
    const lines = this.nodes.map((id) => {
      const { groups = {}, problems = [] } = this.status(id) ?? {};
      const views = Object.entries(groups).map(
        ([name, { leader, voters, appliedIndex, lastIndex }]) =>
          `${name} ${leader} of ${voters} at ${appliedIndex}/${lastIndex}`,
      );
      const texts = [
        ...(this.world.host(id)?.health?.problems ?? []),
        ...problems.map(({ kind, name }) => `${kind} ${name}`),
      ];
      return `  ${id}: ${this.world.isUp(id) ? [...views, ...texts].join("; ") : "down"}`;
    });
    return lines.join("\n");
  }

  /** Ends a process. With `close`, the process first closes its node or client. */
  async stop(id: NodeId, how: CrashKind | "close"): Promise<void> {
    const process = this.world.node(id);
    if (how === "close" && process?.cluster) {
      const wasCalm = this.isCalm;
      process.isClosing = true;
      const closing = this.on(id, ({ cluster }) => cluster.close()).then(() => undefined, String);
      // Container platforms kill a process after ten seconds.
      const wrong = await Promise.race([closing, this.sleep(10_000).then(() => "it takes more than 10 s")]);
      if (wrong && wasCalm) throw new Violation("no shutdown", `${id} has not closed: ${wrong}`);
      if (wasCalm)
        await this.until(
          "no shutdown",
          () => (this.timersOf(process) === 0 ? undefined : `${id} has closed, and still has timers`),
          1_000,
        );
      if (this.world.node(id) !== process) return;
    }
    // The operating system closes the sockets.
    if (how === "process") process?.cutConnections?.();
    this.world.crash(id, how === "close" ? "process" : how);
  }

  async restart(id: NodeId, how: CrashKind | "close", afterMs: number): Promise<void> {
    await this.stop(id, how);
    await this.sleep(afterMs);
    this.world.start(id);
  }

  /** A document has no majority. An edit may exist only on the node that has made it. */
  loseEditsOf(id: NodeId): void {
    this.history = this.history.map((one) => {
      if (one.input.op !== "edit" || one.outcome !== "ok" || one.output !== id) return one;
      this.stage.except("edit-on-a-lost-disk");
      return { ...one, outcome: "unknown" };
    });
  }
}
