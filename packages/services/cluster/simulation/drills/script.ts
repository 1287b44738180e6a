import type { Host, NodeId, Random } from "@coterie/host";
import {
  type Operation,
  type Plan,
  pick,
  type Script,
  type Stage,
  type WorldOptions,
} from "@coterie/simulation";
import { type Cost, type Fault, isPlanned } from "@coterie/test-support/drills/costs";
import { journalFor, on, play, runDrill, sleep, until } from "@coterie/test-support/drills/drill";
import * as library from "../../src/index.ts";
import { type Effect, openApplication } from "../workload/application.ts";
import { audit, auditNumbers, outcomeOf, unfinished } from "../workload/audit.ts";
import { type Call, callKinds } from "../workload/calls.ts";
import { hasRoute, performOverHttp, Refusal } from "./http.ts";
import { LongWork } from "./long-work.ts";
import { type Process, startClient, startNode } from "./processes.ts";

export const places = ["leader", "follower", "client's node"] as const;

type Settings = {
  readonly fault: Fault;
  readonly at: (typeof places)[number];
  readonly shards?: number;
  /** How long a new cluster settles before the fault. No seed draws this. A trial shortens it to meet a move of replicas. */
  readonly settleMs?: number;
};

const client = "web";
const waitsForWork: readonly Call["op"][] = ["lock", "append", "run", "workflow"];
const writesToStore: readonly Call["op"][] = ["put", "set", "pair", "erase", "lease", "watch", "message"];
/** The store's default timeout, and a second for a client to hear of it. */
const forwardedMs = 11_000;
const isVerbose: boolean = process.env.DRILL_LOG !== undefined;

/** One drill of a cluster. Each node and one client make calls, and run jobs and objects. */
export class DrillScript implements Script<Process, Call> {
  readonly machines: readonly NodeId[] = [client];
  readonly history: Operation<Call>[] = [];
  readonly world: Partial<WorldOptions<Process>> = {
    start: (host) => this.#boot(host),
    hints: {},
    machines: { stateFiles: {}, diskBytes: 2 ** 33, health: true },
  };
  readonly #settings: Settings;
  readonly #cost: Cost;
  /** The longest wait for work other than a lock that the victim keeps. */
  readonly #workMs: number;
  readonly #cleanup: DisposableStack = new DisposableStack();
  /** The attempts of each effect that have not failed, and its key. */
  readonly #effects: Map<string, { readonly key: string; readonly hosts: Host[] }> = new Map();
  #stage!: Stage<Process>;
  #random!: Random;
  #nodes: readonly NodeId[] = [];
  #faultAt = 0;
  #victim: Host | undefined;
  /** Whether HTTP callers use the victim. They do so until it has closed or was removed. */
  #isVictimListening: boolean;
  /** The callers for which the victim is only a follower. */
  #bystanders: readonly NodeId[] = [];

  constructor(plan: Plan, costs: Readonly<Record<Fault, Cost>>) {
    this.#settings = plan.settings as Settings;
    const { fault } = this.#settings;
    this.#cost = costs[fault];
    this.#workMs = costs[fault === "removal" ? "clean restart" : fault].workMs;
    this.#isVictimListening = isPlanned(fault);
  }

  async run(stage: Stage<Process>): Promise<void> {
    using _ = this.#cleanup;
    this.#stage = stage;
    this.#random = stage.world.random.fork("calls");
    this.#nodes = stage.world.ids.filter((id) => id !== client);
    await play(stage, () => this.#drill());
  }

  async #boot(host: Host): Promise<Process> {
    const log = (text: string): void => this.#note(`${host.id}: ${text}`);
    const { fault, shards } = this.#settings;
    host.health!.watch(log);
    const cluster = await (host.id === client
      ? startClient(host, () => this.#nodes, this.#cleanup, log)
      : startNode(
          host,
          this.#nodes,
          { journal: journalFor(fault), ...(shards && { store: { shards } }) },
          log,
        ));
    const application = await openApplication(cluster, {
      library,
      isWorker: true,
      hasDefaultAttempts: true,
      track: (effect, act) => this.#track(host, effect, act),
    });
    return { host, cluster, application };
  }

  async #drill(): Promise<void> {
    const { world } = this.#stage;
    const { fault, shards, settleMs } = this.#settings;
    await until(world, "the start", () => this.#isHealthy());
    // Further nodes get their votes and shards after `steadyMs`.
    const votesMs = this.#nodes.length > 3 ? 15_000 : 2_000;
    // The replicas then move one at a time. A fault during a move is a known issue.
    await sleep(world, settleMs ?? votesMs + (shards ? 15_000 : 0));
    await until(world, "a healthy cluster", () => this.#isHealthy());
    const victim = this.#chooseVictim();
    const others = world.ids.filter((id) => id !== victim);
    const longWork = new LongWork({
      world,
      fault,
      cost: this.#cost,
      victim: this.#victim!,
      faultAt: () => this.#faultAt,
      track: this.#track.bind(this),
      violate: this.#violate.bind(this),
    });
    await longWork.start();
    const led = this.#groupsLedBy(victim);
    const stopListening = (): void => {
      this.#isVictimListening = false;
    };
    await runDrill(world, {
      fault,
      victim,
      pauseMs: this.#workMs,
      busyUntil: longWork.busyUntil,
      withoutSuccessor: () => {
        const taken = this.#survivors.flatMap((id) => this.#groupsLedBy(id));
        return led.filter((group) => !taken.includes(group));
      },
      call: async (isBeforeFault) => {
        if (isBeforeFault) this.#faultAt = world.now;
        const op = this.#random.float() < 0.5 ? "set" : pick(this.#random, callKinds);
        if (hasRoute(op) && this.#random.float() < 0.4) return this.#call(this.#chooseServer(), op, true);
        const id = pick(this.#random, isBeforeFault ? world.ids : others);
        const call = this.#call(id, op, false);
        // The victim's calls may never end. Only the audit judges them.
        if (id !== victim) await call;
      },
      close: ({ cluster }) => cluster.close().then(stopListening),
      // Every node has the queues, but not every shard.
      write: (value) =>
        on(world, others[0]!, async ({ cluster }) =>
          (await (await cluster.queues()).open("filler")).put(value),
        ),
      remove: () =>
        on(world, pick(this.#random, world.ids), ({ cluster }) => cluster.remove(victim).then(stopListening)),
    });
    await longWork.finish();
    if (fault === "removal") this.#nodes = this.#nodes.filter((id) => id !== victim);
    await until(world, "the cluster to heal", () => this.#isHealthy());
    await this.#audit(fault === "removal" ? client : victim);
  }

  #isHealthy(): boolean {
    const { world } = this.#stage;
    const isWell = (id: NodeId): boolean =>
      world.host(id)!.health!.problems.length === 0 &&
      Object.values(world.node(id)!.cluster.status().groups).every(
        ({ leader, isChanging }) => leader && !isChanging,
      );
    return [...this.#nodes, client].every((id) => world.node(id)) && this.#nodes.every(isWell);
  }

  #groupsLedBy(id: NodeId): string[] {
    const { groups } = this.#stage.world.node(id)!.cluster.status();
    return Object.keys(groups).filter((name) => groups[name]!.leader === id);
  }

  /** Only a planned fault spares the HTTP requests that reach the victim, directly or through the client. */
  #chooseServer(): NodeId {
    if (this.#isVictimListening && this.#random.float() < 0.5) return this.#victim!.id;
    return pick(this.#random, [...this.#survivors, ...(isPlanned(this.#settings.fault) ? [client] : [])]);
  }

  get #survivors(): NodeId[] {
    return this.#nodes.filter((id) => id !== this.#victim!.id);
  }

  #chooseVictim(): NodeId {
    const { world } = this.#stage;
    const { fault, at, shards } = this.#settings;
    const groups = this.#nodes.flatMap((id) => Object.values(world.node(id)!.cluster.status().groups));
    const leaders = groups.map(({ leader }) => leader!);
    const followers = this.#nodes.filter((id) => !leaders.includes(id));
    const gateways = this.#nodes.filter((id) => world.node(id)!.cluster.metrics().gateway_clients);
    const place = at === "follower" && followers.length === 0 ? "leader" : at;
    const victim = pick(
      this.#random,
      { leader: leaders, follower: followers, "client's node": gateways }[place],
    );
    this.#victim = world.host(victim);
    // With shards, any call may pass through the victim.
    if (followers.includes(victim) && shards === undefined)
      this.#bystanders = [...this.#survivors, ...(gateways.includes(victim) ? [] : [client])];
    this.#stage.count(`${fault} of a ${place}`);
    this.#note(
      `The victim is ${victim}. The leaders are ${[...new Set(leaders)]}. The client uses ${gateways}.`,
    );
    return victim;
  }

  async #request(id: NodeId, input: Call): Promise<unknown> {
    try {
      return await on(this.#stage.world, id, ({ cluster }) => performOverHttp(cluster, input));
    } catch (error) {
      if (!(error instanceof Refusal) || this.#survivors.includes(id)) throw error;
      this.#note(`${id} refuses ${input.op} ${input.id}: ${error.message}`);
      return this.#request(pick(this.#random, this.#survivors), input);
    }
  }

  async #call(id: NodeId, op: Call["op"], isHttp: boolean): Promise<void> {
    const { world } = this.#stage;
    const input: Call = { op, id: this.history.length + 1 };
    const call: Operation<Call> = {
      process: `${input.id}@${id}`,
      input,
      invokedAt: world.now,
      outcome: "unknown",
    };
    const text = `${op} ${input.id} at ${id}${isHttp ? " over HTTP" : ""}, begun at ${Math.round(world.now)} ms`;
    const isJudged = isHttp || id !== this.#victim!.id;
    this.history.push(call);
    try {
      const output = await (isHttp
        ? this.#request(id, input)
        : on(world, id, ({ application }) => application.perform(input, {})));
      Object.assign(call, { outcome: "ok", output, completedAt: world.now });
    } catch (error) {
      Object.assign(call, { outcome: outcomeOf(input, error), completedAt: world.now });
      if (isJudged && !this.#mayFail(id, op, call.invokedAt, error as Error))
        this.#violate("call failed", `${text}: ${error}`);
    }
    const [tookMs, pauseMs] = [Math.round(world.now - call.invokedAt), this.#pauseMs(id, op, call.invokedAt)];
    const report = `${text}, took ${tookMs} of ${pauseMs} ms (${call.outcome})`;
    if (!isJudged) return;
    this.#note(report);
    if (tookMs > pauseMs) this.#violate("long pause", report);
  }

  #pauseMs(id: NodeId, op: Call["op"], begunAt: number): number {
    const { followerMs, leaderMs } = this.#cost;
    if (waitsForWork.includes(op)) return this.#workMs;
    const ms = this.#bystanders.includes(id) ? followerMs : leaderMs;
    const longestMs = this.#mayBeLost(op, begunAt) ? forwardedMs : ms;
    // The workload polls its watch at doubling intervals.
    return op === "watch" ? 2 * longestMs : longestMs;
  }

  /** Whether this may be a write that was forwarded to the victim before the others had left it. */
  #mayBeLost(op: Call["op"], begunAt: number): boolean {
    const { mayFail, leaderMs } = this.#cost;
    const isForwarded = this.#settings.shards !== undefined && writesToStore.includes(op);
    return isForwarded && mayFail.includes("forwarded writes") && begunAt < this.#faultAt + leaderMs;
  }

  #mayFail(id: NodeId, op: Call["op"], begunAt: number, error: Error & { mayCommit?: boolean }): boolean {
    const { name, mayCommit } = error;
    // The workload's lease outlasts the pause that a follower may cause.
    if (name === "LeaseLostError")
      return op === "lease" && this.#cost.mayFail.includes("short leases") && !this.#bystanders.includes(id);
    const isUnknown = mayCommit === true && ["TimeoutError", "OutcomeUnknownError"].includes(name);
    return isUnknown && this.#mayBeLost(op, begunAt);
  }

  async #track<Value>(host: Host, { name, key, signal }: Effect, act: () => Promise<Value>): Promise<Value> {
    const effect = this.#effects.get(name) ?? { key, hosts: [] };
    const { hosts } = effect;
    const begunAt = this.#stage.world.now;
    this.#effects.set(name, effect);
    this.#note(`${host.id} runs ${name}`);
    if (key !== effect.key) this.#violate("changed key", `${name} had ${effect.key}, and now has ${key}`);
    if (host === this.#victim && this.#cost.mayRunAgain.includes("the node's work")) return act();
    if (hosts.push(host) > 1) this.#violate("repeated effect", `${name} ran on ${hosts.map(({ id }) => id)}`);
    try {
      return await act();
    } catch (error) {
      this.#note(`${name} has failed on ${host.id}: ${error}`);
      if (this.#mayFail(host.id, "put", begunAt, error as Error)) hosts.pop();
      throw error;
    } finally {
      if (signal.aborted) this.#violate("aborted work", `${name} on ${host.id}: ${signal.reason}`);
    }
  }

  async #audit(id: NodeId): Promise<void> {
    const { world } = this.#stage;
    const { history } = this;
    const read = () => on(world, id, ({ application }) => application.read(history.length));
    await until(world, "the end of all work and leases", async () => {
      const finished = await on(world, id, ({ application }) => application.finished());
      if (unfinished(history, finished).length > 0) return false;
      return !Object.keys((await read()).entries).some((key) => key.startsWith("app/leased/"));
    });
    const wrong = [...audit(history, await read()), ...auditNumbers(history)];
    if (wrong.length > 0) this.#violate("audit", wrong.slice(0, 10).join("\n"));
  }

  #violate(kind: string, text: string): void {
    this.#stage.violate(kind, `${this.#settings.fault} of ${this.#victim?.id}: ${text}`);
  }

  #note(text: string): void {
    const { world } = this.#stage;
    if (isVerbose) console.error(`${(world.now / 1_000).toFixed(3)} ${text}`);
    world.trace?.add({ what: "note", text });
  }
}
