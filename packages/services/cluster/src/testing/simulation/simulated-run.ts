import { AsyncLocalStorage } from "node:async_hooks";
import { createMembership } from "@coterie/gossip";
import { type Host, type Random, seededRandom, withHost } from "@coterie/node-kit";
import { useMiddleware } from "@coterie/node-kit/internal";
import type { Cancel } from "@coterie/ports";
import type { World } from "@coterie/simulation";
import type { ClusterHandle, WorkProblem } from "../../cluster.ts";
import { ClusterOptionError } from "../../errors.ts";
import { startCluster } from "../../node/start-cluster.ts";
import { brief, Story } from "../story.ts";
import { type Work, watchWork, watchWrites } from "../watch-work.ts";
import { withCallers } from "../with-callers.ts";
import type { Fault } from "./fault-plan.ts";
import { Nemesis } from "./nemesis.ts";
import { watchRealIo } from "./real-io.ts";
import type { SimulatedApp, Simulation, SimulationOptions } from "./simulation.ts";
import { hasWork, stuckWithinMs, stuckWorkOf } from "./stuck-work.ts";
import { virtualGlobals } from "./virtual-globals.ts";

/** 2020-01-01, as on the simulated hosts. */
const beganAt = 1_577_836_800_000;
const startMsMax = 8_000;
const lookEveryMs = 4_997;
const busyMsMax = 300_000;
/** Later writes of an attempt share one place, so that a loop does not use up the runs. */
const writePlacesMax = 5;

export interface RunParts {
  readonly World: typeof World;
  readonly test: (simulation: Simulation) => unknown;
  readonly options: SimulationOptions & { readonly timeoutMs: number };
  readonly nodeIds: readonly string[];
  readonly seed: number;
  readonly faults: readonly Fault[];
  /** Makes the calls of the test go to other nodes. */
  readonly shift: number;
  /** Makes the run slower. */
  readonly watchesIo: boolean;
  /** Looks for stuck work for the full time after the test, even without faults. */
  readonly isPatient?: boolean;
}

export interface Failure {
  readonly text: string;
  readonly cause?: unknown;
  /** Whether the test cannot be simulated at all. */
  readonly isMisuse?: boolean;
}

/** One life of a node, until it crashes. */
interface Process {
  readonly host: Host;
  readonly isAlive: () => boolean;
}

interface Started {
  readonly process: Process;
  readonly cluster: ClusterHandle;
  readonly app: unknown;
}

/** Whose code is running. The test and its fakes have no process. */
interface Context {
  readonly process?: Process | undefined;
  /** The title of the work. */
  readonly about?: string | undefined;
  /** The handler of the work, and how often this attempt has written. */
  readonly writer?: { readonly name: string; writes: number } | undefined;
}

type Method = (...args: unknown[]) => unknown;

const contexts: AsyncLocalStorage<Context> = new AsyncLocalStorage();
const never = (): Promise<never> => new Promise(() => {});

/** Runs a test once, with the given faults. */
export class SimulatedRun {
  readonly story: Story;
  readonly nemesis: Nemesis;
  failure: Failure | undefined;
  /** The work that stood still after the test had passed. */
  stuck: readonly WorkProblem[] = [];
  readonly #parts: RunParts;
  readonly #world: World<Started>;
  readonly #random: Random;
  readonly #processes: Map<string, Process> = new Map();
  readonly #running: Set<{ readonly process: Process; readonly title: string }> = new Set();
  #startApp: ((cluster: ClusterHandle) => unknown) | undefined;
  /** The node of the current event. The cluster calls listeners without a context. */
  #eventNode: string | undefined;
  #workedAt = 0;
  #calls = 0;

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#random = seededRandom(`calls/${parts.seed}`);
    const now = (): number => this.#world.now;
    const virtual = virtualGlobals({
      random: seededRandom(`application/${parts.seed}`),
      now,
      wall: () => beganAt + Math.floor(now()),
      after: (ms, fn) => this.#after(ms, fn),
    });
    const io = watchRealIo(
      parts.watchesIo ? () => contexts.getStore() !== undefined : undefined,
      (what, stack) => this.#onRealIo(what, stack),
    );
    this.#world = new parts.World<Started>({
      seed: parts.seed,
      nodes: parts.nodeIds,
      // A single node has only its files to recover from. Three nodes are faster with their state in memory.
      ...(parts.nodeIds.length === 1 && { machines: { stateFiles: {} } }),
      start: (host) => this.#startNode(host),
      onEvent: ({ machine }) => (this.#eventNode = machine?.id),
      globals: {
        replace: () => void [virtual.replace(), io.replace()],
        restore: () => void [io.restore(), virtual.restore()],
      },
    });
    for (const id of parts.nodeIds) this.#world.crash(id);
    this.story = new Story(now);
    this.nemesis = new Nemesis(this.#world as World<unknown>, this.story, parts.faults);
  }

  async run(): Promise<this> {
    const { test, seed, options, nodeIds } = this.#parts;
    using world = this.#world;
    const simulation: Simulation = {
      seed,
      start: (start) => this.#start(start),
      outside: (name, fake) => this.#outside(name, fake),
    };
    let hasEnded = false;
    const fail = (cause: unknown): void => {
      this.failure ??= { text: String(cause), cause };
    };
    world.at(0, () => contexts.run({}, async () => test(simulation)).then(() => (hasEnded = true), fail));
    const isOver = (): boolean =>
      hasEnded || this.failure !== undefined || world.failures.length > 0 || options.signal?.aborted === true;
    await world.run(options.timeoutMs, isOver).catch(fail);
    options.signal?.throwIfAborted();
    const [stop] = world.failures;
    if (stop) {
      const how = stop.how === "did not start" ? "could not start" : "has stopped with an uncaught error";
      const what = stop.node
        ? `Node ${stop.node} ${how}`
        : "A promise was rejected, and no code has handled it";
      this.failure ??= { text: `${what}: ${String(stop.error)}`, cause: stop.error };
    }
    if (!hasEnded) {
      const starting = nodeIds.filter((id) => world.isUp(id) && !world.node(id));
      const titles = [...starting.map((id) => `the start function on node ${id}`), ...this.#runningTitles()];
      const running = titles.slice(0, 5).join(", ");
      const late = `The test has not ended within ${options.timeoutMs} ms of virtual time (the option timeoutMs).${running && ` Still running: ${running}.`}`;
      this.failure ??= { text: [late, ...stuckWorkOf(this.#clusters()).map(({ text }) => text)].join("\n") };
    }
    if (this.#startApp === undefined)
      this.failure ??= { text: "The test must call start, to start its application.", isMisuse: true };
    if (!this.failure) await this.#findStuckWork();
    return this;
  }

  #clusters(): ClusterHandle[] {
    return this.#world.ids.flatMap((id) => this.#world.node(id)?.cluster ?? []);
  }

  /** Lets the nodes go on after the test, until their work has ended or they have had the time to list it as stuck. */
  async #findStuckWork(): Promise<void> {
    const { isPatient, options } = this.#parts;
    const [world, { nemesis }] = [this.#world, this];
    if (!isPatient && nemesis.caused.length === 0) return;
    nemesis.end();
    const untilMs = world.now + stuckWithinMs;
    while (world.now < untilMs && (isPatient || !nemesis.isCalm || this.#clusters().some(hasWork))) {
      await world.runFor(lookEveryMs);
      options.signal?.throwIfAborted();
    }
    this.stuck = stuckWorkOf(this.#clusters());
  }

  #onRealIo(what: string, stack: string): void {
    const who = contexts.getStore()?.about ?? "The test or its application";
    this.failure ??= {
      isMisuse: true,
      text: `${who[0]!.toUpperCase()}${who.slice(1)} uses ${what}:\n${stack}\nA simulation cannot wait for real I/O, or repeat it from a seed. Pass a fake to your code, and load files and modules before the simulation. For real I/O, use testCluster.`,
    };
  }

  #context(): Context {
    return contexts.getStore() ?? { process: this.#processes.get(this.#eventNode ?? "") };
  }

  #after(ms: number, fn: () => void): Cancel {
    const context = this.#context();
    const clock = context.process?.host.clock;
    if (clock) return clock.wake(clock.now() + ms, () => contexts.run(context, fn));
    let isCancelled = false;
    this.#world.at(this.#world.now + ms, () => isCancelled || contexts.run(context, fn));
    return () => (isCancelled = true);
  }

  async #until(condition: () => boolean, everyMs = 10): Promise<void> {
    while (!condition())
      await new Promise<void>((resolve) => this.#world.at(this.#world.now + everyMs, resolve));
  }

  async #startNode(simulated: Host): Promise<Started> {
    const { id } = simulated;
    const { nodeIds } = this.#parts;
    const { coordination, queues, documents } = this.#parts.options;
    const host = withHost(simulated, { warn: (text) => this.story.add(`Node ${id} warns: ${text}`, "") });
    const process = { host, isAlive: () => this.#world.host(id) === simulated };
    this.#processes.set(id, process);
    const membership = createMembership(host, {
      seeds: nodeIds.map((seed) => `sim://${seed}`),
      settings: { probeIntervalMs: 2_000 },
    });
    const services = {
      ...(coordination && { coordination }),
      ...(queues && { queues }),
      ...(documents && { documents }),
      ...(host.stateDisk && { stateFolder: "state" }),
    };
    useMiddleware(host, this.#parts.options.middleware);
    watchWork(host, (work, run) => this.#watch(process, work, run));
    const node = await startCluster(host, membership, { ...services, founders: nodeIds, log: () => {} });
    const cluster = watchWrites(withCallers(node), (describe, written) =>
      this.#watchWrite(describe, written),
    );
    const app = await contexts.run({ process }, () => this.#startApp!(cluster));
    this.nemesis.onStarted(id);
    return { process, cluster, app };
  }

  async #start<App>(start: (cluster: ClusterHandle) => App | Promise<App>): Promise<SimulatedApp<App>> {
    if (typeof start !== "function" || this.#startApp)
      throw new ClusterOptionError(
        "Call start once, with a function that starts your application on a cluster.",
      );
    this.#startApp = start;
    const { nodeIds } = this.#parts;
    for (const id of nodeIds) this.#world.start(id);
    await this.#until(() => nodeIds.every((id) => this.#world.node(id)));
    this.story.add(
      `The application has started on ${nodeIds.length === 1 ? "node a" : "the nodes a, b and c"}.`,
    );
    this.nemesis.begin();
    return {
      call: (act, { repeat = false } = {}) => this.#call(act as never, repeat),
      settle: ({ quietMs = 30_000 } = {}) => this.#settle(quietMs),
    };
  }

  /** Runs the application's code between two places at which the node may crash. */
  async #watch(
    process: Process,
    work: Omit<Work, "kind"> & { kind: string },
    run: () => unknown,
  ): Promise<unknown> {
    const { kind, title, input } = work;
    const { id } = process.host;
    const name = `${kind} ${work.handler}`;
    const running = { process, title };
    // A lock may be held for the whole life of a process.
    if (kind !== "lock") this.#running.add(running);
    try {
      // Work that the start function adds waits for the faults, unless that function waits for the work.
      if (kind !== "lock" && !this.nemesis.hasBegun)
        await this.#until(() => this.nemesis.hasBegun || this.#world.now > startMsMax);
      if (!process.isAlive()) return await never();
      await this.nemesis.visit({ type: "start", name }, id, `just before it starts ${title}`);
      const about = kind === "lock" ? (contexts.getStore()?.about ?? title) : title;
      this.story.started(title, id, input, kind !== "lock");
      const writer = (kind === "lock" && contexts.getStore()?.writer) || { name, writes: 0 };
      const result = await contexts.run({ process, about, writer }, run);
      if (!process.isAlive()) return await never();
      this.story.add(`${title} returns on node ${id}.`, title);
      const when =
        { lock: "before it releases the lock", call: "before the caller gets the answer" }[kind] ??
        `before the cluster has recorded that ${title} is done`;
      await this.nemesis.visit({ type: "end", name }, id, when);
      return result;
    } catch (error) {
      if (!process.isAlive()) return await never();
      this.story.threw(title, id, error);
      throw error;
    } finally {
      if (this.#running.delete(running)) this.#workedAt = this.#world.now;
    }
  }

  /** The node may crash after a write of the application's work, before that work goes on. */
  #watchWrite(describe: () => string, written: Promise<unknown>): Promise<unknown> {
    const { process, about, writer } = contexts.getStore() ?? {};
    if (process === undefined || writer === undefined) return written;
    const name = `${writer.name} ${Math.min(++writer.writes, writePlacesMax)}`;
    const [{ id }, call] = [process.host, describe()];
    return written.then(async (result) => {
      this.story.add(`The cluster has recorded ${call} of node ${id}.`, about);
      await this.nemesis.visit({ type: "write", name }, id, `just after this write of ${about}`);
      return result;
    });
  }

  async #call<Result>(
    act: (app: unknown, cluster: ClusterHandle) => Result,
    repeat: boolean,
  ): Promise<Result> {
    if (typeof act !== "function")
      throw new ClusterOptionError("call takes a function: call((app) => app.order()).");
    const { nemesis, story } = this;
    const title = `call ${++this.#calls} of the test`;
    for (;;) {
      const healthy = this.#world.ids.filter((id) => id !== nemesis.victim);
      if (healthy.length === 0) {
        await this.#until(() => nemesis.victim === undefined);
        continue;
      }
      const id = healthy[(this.#random.uint32() + this.#parts.shift) % healthy.length]!;
      const { process, cluster, app } = this.#world.node(id)!;
      const run = (): Result => act(app, cluster);
      if (!repeat) {
        nemesis.spared.push(id);
        story.add(`The test calls node ${id}.`, title);
        try {
          return await contexts.run({ process, about: title }, run);
        } finally {
          nemesis.spared.splice(nemesis.spared.indexOf(id), 1);
          this.#workedAt = this.#world.now;
        }
      }
      const faults = nemesis.caused.length;
      let outcome: PromiseSettledResult<unknown> | undefined;
      void Promise.allSettled([this.#watch(process, { kind: "call", handler: "", title }, run)]).then(
        ([settled]) => (outcome = settled),
      );
      await this.#until(() => outcome !== undefined || !process.isAlive());
      if (outcome?.status === "fulfilled") return outcome.value as Result;
      if (outcome && nemesis.caused.length === faults) throw outcome.reason;
    }
  }

  #runningTitles(): string[] {
    return [...this.#running].filter(({ process }) => process.isAlive()).map(({ title }) => title);
  }

  async #settle(quietMs: number): Promise<void> {
    if (!(Number.isFinite(quietMs) && quietMs >= 0))
      throw new ClusterOptionError(
        `quietMs must be a number of milliseconds from 0, not ${String(quietMs)}.`,
      );
    let calmAt = this.#world.now;
    await this.#until(() => {
      const { now } = this.#world;
      if (!this.nemesis.isCalm) calmAt = now;
      const isQuiet = now >= Math.min(Math.max(calmAt, this.#workedAt), calmAt + busyMsMax) + quietMs;
      return isQuiet && this.nemesis.isCalm && this.#runningTitles().length === 0;
    }, 97);
  }

  #outside<Fake extends object>(name: string, fake: Fake): Fake {
    if (typeof name !== "string" || Object(fake) !== fake)
      throw new ClusterOptionError(
        'outside takes a name, and an object or a function: outside("bank", bank).',
      );
    const call = (title: string, method: Method, self: unknown, args: unknown[]): unknown => {
      const { process, about } = this.#context();
      if (process === undefined) return method.apply(self, args);
      if (!process.isAlive()) return never();
      const { id } = process.host;
      this.story.add(`Node ${id} calls ${title}(${args.map(brief).join(", ")}).`, about ?? "");
      const result = contexts.run({}, () => method.apply(self, args));
      if (typeof (result as Promise<unknown> | undefined)?.then !== "function") return result;
      return Promise.allSettled([result]).then(async () => {
        if (!process.isAlive()) return never();
        await this.nemesis.visit(
          { type: "answer", name: title },
          id,
          `before it gets the answer of ${title}`,
        );
        return result;
      });
    };
    const builtIn = typeof fake === "function" ? Function.prototype : Object.prototype;
    return new Proxy(fake, {
      apply: (target, self, args) => call(name, target as Method, self, args),
      get(target, key) {
        const member: unknown = Reflect.get(target, key);
        const isMethod = typeof member === "function" && typeof key === "string" && !(key in builtIn);
        return isMethod
          ? (...args: unknown[]) => call(`${name}.${key}`, member as Method, target, args)
          : member;
      },
    });
  }
}
