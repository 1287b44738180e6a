// Brings this node's replicas, and the voters of the shards that it leads, to the plan. It rests once they agree with it.
import { ReplicaMoves, type ServiceLog, settledAt } from "@coterie/log-engine/internal";
import { type Host, sleep } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { StoredRoster } from "../roster/roster.ts";
import type { LocalReplicas } from "./local-replicas.ts";
import type { Plan } from "./plan.ts";
import type { Report } from "./survey.ts";

export interface RebalancerParts {
  readonly host: Host;
  readonly roster: StoredRoster;
  readonly plan: Plan;
  readonly replicas: LocalReplicas;
  readonly survey: (shards: readonly number[]) => Promise<Report[]>;
  readonly tick: (shard: number) => Promise<unknown>;
  readonly closed: AbortSignal;
}

/** The pause after a round doubles while nothing changes, as when a planned node is down. */
const [pauseMsMin, pauseMsMax] = [50, 3_200];
/** How many shards one leader moves at a time. */
const movesMax = 8;

export class Rebalancer {
  readonly #parts: RebalancerParts;
  readonly #moves: ReplicaMoves;
  /** The steps that run, by shard, each with the plan and the term in which it began. */
  readonly #running: Map<number, { readonly basis: string; readonly stop: AbortController }> = new Map();
  /** Each is aborted at the next change. */
  readonly #rests: Set<AbortController> = new Set();

  constructor(parts: RebalancerParts) {
    const { id, clock } = parts.host;
    this.#parts = parts;
    // A client repeats the calls that a leaving member does not answer, and the roster gives the hosts all addresses.
    this.#moves = new ReplicaMoves({ id, clock, noticeMs: 0, addressOf: () => undefined });
  }

  /** Called when the roster, or a replica's role or members have changed. */
  readonly wake = (): void => {
    for (const [shard, { basis, stop }] of this.#running) if (basis !== this.#basisOf(shard)) stop.abort();
    for (const rest of this.#rests) rest.abort();
  };

  /** Runs until the shards close. Rejects if a replica cannot be opened or deleted. */
  async run(): Promise<void> {
    const rounds = [() => this.#openPlanned(), () => this.#deleteUnplanned(), () => this.#move()];
    await Promise.all(rounds.map((round) => this.#repeat(round)));
  }

  /** A round returns whether work is left. */
  async #repeat(round: () => Promise<boolean>): Promise<void> {
    const { host, closed } = this.#parts;
    for (let pauseMs = pauseMsMin; !closed.aborted;) {
      const rest = new AbortController();
      this.#rests.add(rest);
      const ms = (await round()) ? pauseMs : Number.POSITIVE_INFINITY;
      // Changes come in bursts.
      await sleep(host.clock, pauseMsMin, closed);
      await sleep(host.clock, ms - pauseMsMin, AbortSignal.any([closed, rest.signal])).catch(() => {});
      this.#rests.delete(rest);
      pauseMs = rest.signal.aborted ? pauseMsMin : Math.min(2 * pauseMs, pauseMsMax);
    }
  }

  async #openPlanned(): Promise<boolean> {
    const { host, plan, replicas } = this.#parts;
    await Promise.all(plan.places.map((ids, shard) => ids.includes(host.id) && replicas.add(shard)));
    return false;
  }

  /** No leader tells a replica of its removal if the replica was down, or if all members that it knows have left too. So it asks. */
  async #deleteUnplanned(): Promise<boolean> {
    const { host, roster, plan, replicas, survey } = this.#parts;
    const unplanned = (): number[] => {
      const { places } = plan;
      return [...replicas.open.keys()].filter((shard) => !places[shard]!.includes(host.id));
    };
    if (roster.stateOf(host.id) === "removed")
      await Promise.all(unplanned().map((shard) => replicas.delete(shard)));
    const reports = await survey(unplanned());
    const left = new Set(unplanned());
    await Promise.all(
      reports.map((report) => left.has(report.shard) && replicas.delete(report.shard, report)),
    );
    // The plan may have changed back during a deletion.
    await this.#openPlanned();
    return unplanned().length > 0;
  }

  #basisOf(shard: number, places: Plan["places"] = this.#parts.plan.places): string {
    const { role, term } = this.#parts.replicas.open.get(shard)?.status() ?? {};
    return `${role} ${term} ${places[shard]}`;
  }

  /**
   * A leader first notes its members, then confirms its roster with a majority, and then makes one change. So once a removal has
   * begun and has found a shard without its node, that node can at most become a learner there.
   */
  async #move(): Promise<boolean> {
    const { roster, plan, replicas, closed: signal } = this.#parts;
    const before = plan.places;
    const misplaced = [...replicas.open].filter(([shard, log]) => isMisplaced(log, before[shard]!));
    const due = misplaced.flatMap(([shard, log]) => {
      const settled = this.#running.has(shard) ? null : settledAt(log);
      return settled === null ? [] : [{ shard, log, settled }];
    });
    if (due.length === 0 || this.#running.size >= movesMax) return misplaced.length > 0;
    const copies = await roster.confirm({ signal }).catch(() => undefined);
    const answers = (id: NodeId): boolean => id === this.#parts.host.id || copies!.has(id);
    const { places } = plan;
    for (const { shard, log, settled } of copies ? due : []) {
      const planned = places[shard]!;
      if (this.#running.size >= movesMax || settledAt(log) !== settled || !isMisplaced(log, planned))
        continue;
      // A step would wait for a node that is down, and hold up other shards.
      if (planned.every((id) => answers(id) || log.status().voters.includes(id)))
        this.#step(shard, log, places);
    }
    return true;
  }

  #step(shard: number, log: ServiceLog, places: Plan["places"]): void {
    const stop = new AbortController();
    this.#running.set(shard, { basis: this.#basisOf(shard, places), stop });
    // After a failure, a later round tries again.
    void this.#moves
      .step({ log, planned: places[shard]!, tick: () => this.#parts.tick(shard) }, stop.signal)
      .catch(() => {})
      .finally(() => this.#running.delete(shard));
  }
}

/** Whether this node leads the shard, and the members differ from the plan. */
function isMisplaced(log: ServiceLog, planned: readonly NodeId[]): boolean {
  const { role, voters, learners } = log.status();
  if (role !== "leader" || planned.length === 0) return false;
  return (
    learners.length > 0 || voters.length !== planned.length || planned.some((id) => !voters.includes(id))
  );
}
