import { JumpHash } from "@coterie/hashing";
import type { GroupClient, Leadership, LeaderWork } from "@coterie/log-engine";
import {
  groupClient,
  openServiceCalls,
  Route,
  ServedReplicas,
  type ServiceLog,
  ShardClient,
} from "@coterie/log-engine/internal";
import { errorText, type Host, StoppedError, sleep } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import { OptionError } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { serviceMachine } from "@coterie/state-machine/internal";
import { MembershipError } from "../errors.ts";
import type { Founders } from "../groups/founding.ts";
import type { StoredRoster } from "../roster/roster.ts";
import { LocalReplicas } from "./local-replicas.ts";
import type { ChosenShards } from "./options.ts";
import { isDropped, logsOf, Plan } from "./plan.ts";
import { Rebalancer } from "./rebalancer.ts";
import type { Logs } from "./shared-logs.ts";
import { type Question, type Report, reportOf, survey, surveyMethod, verifyMs } from "./survey.ts";

/** A sharded service, as any node of the stack sees it. The stack closes it. */
export interface Shards<Command, Result, Query, Answer, Event>
  extends GroupClient<Command, Result, Query, Answer, Event> {
  /** Like a protocol's `whileLeader`, for each shard that this node leads. Tokens compare only within one shard. */
  whileLeader(work: (leadership: Leadership & { readonly shard: number }) => unknown): LeaderWork;
}

type Work = Parameters<ShardSet["handle"]["whileLeader"]>[0];

export interface ShardSetParts {
  readonly host: Host;
  readonly roster: StoredRoster;
  readonly name: string;
  readonly options: ChosenShards;
  readonly founders: Founders;
  readonly drops: number;
  readonly logs: Logs;
}

/** How long a join or a removal waits without progress, unless its caller says otherwise. */
const progressMs = 30_000;
/** A removal does not begin if a shard has no leader for this long. */
const leaderMs = 5_000;
const retryMs = 200;

/** One node's part in a sharded service: its replicas, its client, and its share of the moves. */
export class ShardSet implements AsyncDisposable {
  readonly name: string;
  readonly plan: Plan;
  readonly replicas: LocalReplicas;
  readonly handle: Shards<unknown, unknown, unknown, unknown, unknown>;
  readonly #host: Host;
  readonly #roster: StoredRoster;
  readonly #calls: Rpc;
  readonly #rebalancer: Rebalancer;
  /** Each starts the work of one call of `whileLeader` on a replica. */
  readonly #works: Set<(shard: number, log: ServiceLog) => void> = new Set();
  readonly #closing: AbortController = new AbortController();
  readonly #opened: AsyncDisposableStack = new AsyncDisposableStack();

  static async open(parts: ShardSetParts): Promise<ShardSet> {
    const { host, roster, name, drops, logs } = parts;
    for (const log of logs.stored.filter((one) => isDropped(one, name, drops))) await logs.destroy(log);
    const set = new ShardSet(parts);
    await set.replicas.start().catch(async (error: unknown) => {
      await set[Symbol.asyncDispose]();
      throw error;
    });
    set.#opened.defer(roster.onChange(set.#rebalancer.wake));
    set.#rebalancer.run().catch((error: Error) => set.#closing.signal.aborted || host.fail(error));
    return set;
  }

  private constructor({ host, roster, name, options, founders, drops, logs }: ShardSetParts) {
    const opened = this.#opened;
    const plan = new Plan(logsOf(name, options.count, drops), founders.ids, roster, options.replicas);
    const calls = opened.use(openServiceCalls(host, name));
    const served = opened.use(new ServedReplicas(host, calls, options.stateMachine, options));
    const onOpened = (shard: number, log: ServiceLog): void => this.#onOpened(shard, log);
    const replicas = opened.use(
      new LocalReplicas({ host, plan, logs, served, isFounder: founders.isFounder, opened: onOpened }),
    );
    const machine = serviceMachine(options.stateMachine);
    const clients = plan.logs.map((group, shard) => {
      const candidates = (): NodeId[] => [...plan.places[shard]!, host.id, ...roster.peers()];
      const route = opened.use(new Route(host, calls, { group, candidates }));
      return new ShardClient(host, {
        name: group,
        route,
        machine,
        preparedHere: () => served.prepared(group),
      });
    });
    opened.use(calls.serve(surveyMethod, (question) => this.#report(question)));
    [this.name, this.plan, this.replicas, this.#host, this.#roster, this.#calls] = [
      name,
      plan,
      replicas,
      host,
      roster,
      calls,
    ];
    this.#rebalancer = new Rebalancer({
      host,
      roster,
      plan,
      replicas,
      survey: (shards) => this.#survey(shards, false),
      tick: (shard) => clients[shard]!.propose({ op: "tick" }),
      closed: this.#closing.signal,
    });
    const whileLeader = (work: Work): LeaderWork => this.#whileLeader(work);
    this.handle = Object.assign(groupClient(name, clients, shardChooser(name, options)), { whileLeader });
  }

  #whileLeader(work: Work): LeaderWork {
    if (typeof work !== "function") throw new OptionError("whileLeader needs a function.");
    this.#closing.signal.throwIfAborted();
    const runs = new Map<number, LeaderWork>();
    const attach = (shard: number, log: ServiceLog): void => {
      const earlier = runs.get(shard)?.close();
      // The run on a deleted replica of this shard may not have ended.
      const run = async (leadership: Leadership): Promise<unknown> => {
        await earlier;
        return leadership.signal.aborted || work({ ...leadership, shard });
      };
      runs.set(shard, log.whileLeader(run));
    };
    this.#works.add(attach);
    for (const [shard, log] of this.replicas.open) attach(shard, log);
    const close = async (): Promise<void> => {
      this.#works.delete(attach);
      await Promise.all(Array.from(runs.values(), (run) => run.close()));
    };
    return { close, [Symbol.asyncDispose]: close };
  }

  #onOpened(shard: number, log: ServiceLog): void {
    for (const attach of this.#works) attach(shard, log);
    log.on("role", this.#rebalancer.wake);
    log.on("members", this.#rebalancer.wake);
    this.#rebalancer.wake();
  }

  async #report({ logs, isCurrent }: Question): Promise<Report[]> {
    const asked = new Set(logs);
    const reports = Array.from(this.replicas.open, async ([shard, log]) => {
      if (!asked.has(this.plan.logs[shard]!)) return [];
      if (isCurrent && log.status().role !== "leader") return [];
      if (isCurrent) await log.verifyLeader({ timeoutMs: verifyMs });
      return [reportOf(shard, log)];
    });
    return (await Promise.allSettled(reports)).flatMap((one) =>
      one.status === "fulfilled" ? one.value : [],
    );
  }

  #survey(
    shards: readonly number[],
    isCurrent: boolean,
    signal: AbortSignal = this.#closing.signal,
  ): Promise<Report[]> {
    const logs = shards.map((shard) => this.plan.logs[shard]!);
    return survey(this.#calls, [this.#host.id, ...this.#roster.peers()], { logs, isCurrent }, signal);
  }

  /**
   * Asks the shards' leaders until `whyNot` has found nothing in a report of each. Throws `MembershipError` once no shard has
   * passed for the time limit.
   */
  async #await(
    shards: Iterable<number>,
    whyNot: (report: Report) => string | undefined | Promise<string | undefined>,
    { signal: own, timeoutMs = progressMs }: Wait,
    helpLeaderless?: (shards: readonly number[], signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const { clock, failed } = this.#host;
    const signal = AbortSignal.any([this.#closing.signal, failed, own ?? failed]);
    const left = new Set(shards);
    for (let endsAt = clock.now() + timeoutMs; ; await sleep(clock, retryMs, signal)) {
      const reasons = new Map<number, string | undefined>();
      const reports = await this.#survey([...left], true, signal);
      await Promise.all(reports.map(async (report) => reasons.set(report.shard, await whyNot(report))));
      for (const [shard, reason] of reasons)
        if (reason === undefined && left.delete(shard)) endsAt = clock.now() + timeoutMs;
      const [first] = left;
      if (first === undefined) return;
      await helpLeaderless?.(
        [...left].filter((shard) => !reasons.has(shard)),
        signal,
      );
      if (clock.now() < endsAt) continue;
      const reason =
        reasons.get(first) ??
        "has no leader that answers. Start most of the nodes with its replicas. If their folders are lost, see docs/shards.md of @coterie/stack";
      const others = left.size > 1 ? ` ${left.size - 1} more shards wait too.` : "";
      throw new MembershipError(`Shard ${this.plan.logs[first]} ${reason}.${others}`);
    }
  }

  /** Resolves once this folder has each vote that its id has. An emptied or restored folder does not know which these are. */
  async join(wait: Wait): Promise<void> {
    const { id } = this.#host;
    const mayHaveVotes = this.#roster.isNew && this.#roster.stateOf(id) !== "joining";
    const whyNot = async ({ shard, voters }: Report): Promise<string | undefined> => {
      if (!voters.includes(id)) return undefined;
      await this.replicas.add(shard);
      const log = this.replicas.open.get(shard);
      const hasCaughtUp = await log?.barrier({ timeoutMs: verifyMs }).then(
        () => true,
        () => false,
      );
      if (!hasCaughtUp) return `has not caught up on ${id} yet`;
      const { members, folder, commitIndex } = log!.inspect();
      return members.lists(id, folder) && members.index <= commitIndex
        ? undefined
        : `has not given ${id} its vote yet`;
    };
    // A shard that lists this node may need its folder to begin, or to get a leader after an adoption.
    const openListed = async (shards: readonly number[], signal: AbortSignal): Promise<void> => {
      const reports = await this.#survey(
        shards.filter((shard) => !this.replicas.open.has(shard)),
        false,
        signal,
      );
      await Promise.all(reports.map(({ shard, voters }) => voters.includes(id) && this.replicas.add(shard)));
    };
    await this.#await(
      mayHaveVotes ? this.plan.logs.keys() : this.replicas.open.keys(),
      whyNot,
      wait,
      openListed,
    );
  }

  /** Throws `MembershipError` unless each shard has a majority. */
  checkLeaders({ signal, timeoutMs = leaderMs }: Wait): Promise<void> {
    return this.#await(this.plan.logs.keys(), () => undefined, {
      signal,
      timeoutMs: Math.min(timeoutMs, leaderMs),
    });
  }

  /** Resolves once no shard lists a node whose removal has begun. */
  drain(id: NodeId, wait: Wait): Promise<void> {
    const whyNot = ({ shard, voters, learners, settled }: Report): string | undefined =>
      settled !== null && !voters.includes(id) && !learners.includes(id)
        ? undefined
        : `is still moving from ${id} to ${this.plan.places[shard]!.join(", ")}. Start or remove those that are down, and repeat the removal`;
    return this.#await(this.plan.logs.keys(), whyNot, wait);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(new StoppedError());
    await this.#opened.disposeAsync();
  }
}

/** Keys keep their shards for ever, so this hash is part of the stored format. */
function shardChooser(name: string, { count, shardKey }: ChosenShards): (subject: unknown) => number {
  const hash = new JumpHash(Array.from({ length: count }, (_, shard) => String(shard)));
  return (subject) => {
    try {
      return Number(hash.owner(shardKey(subject)));
    } catch (cause) {
      throw new OptionError(
        `The shardKey of "${name}" must return a string, a safe integer or bytes. For a call without a key, pass shard. ${errorText(cause)}`,
        { cause },
      );
    }
  };
}
