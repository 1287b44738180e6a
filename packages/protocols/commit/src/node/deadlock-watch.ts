import type { Host } from "@coterie/node-kit";
import { type Site, siteKey, siteOf, startOf } from "../core/transaction-id.ts";
import { closesCycle, type Edge, type Resource, stuckEdges } from "../core/wait-for-graph.ts";
import { ConflictError } from "../errors.ts";
import { alert, resourceOf } from "../participants/waits.ts";
import type { Located, Operations } from "./operations.ts";
import type { RunningTransaction } from "./running-transaction.ts";

interface Pending {
  readonly attempt: RunningTransaction;
  readonly site: Site;
  readonly isReturn: boolean;
  readonly since: number;
  readonly deadline: number;
  readonly reject: (error: unknown) => void;
  /** From the latest check. */
  edges: Edge[];
  /** The number of checks in a row that have confirmed a wait. */
  confirmed: number;
}

/** The pause between checks, and the shorter pause during `alertMs` after a deadlock. */
const [pauseMs, alertPauseMs, alertMs] = [50, 3, 2_000];
/** Each check reads all pending operations, so the pause grows with their number. It must end before a post expires. */
const [pausePerOperationMs, pauseMsMax] = [0.5, 400];
/** How long a wait for an unknown blocker is ignored if a conflict may end the transaction for good. */
const reluctantMs = 150;

/** Breaks deadlocks across participants. The youngest transaction in a cycle of waits gives way. */
export class DeadlockWatch {
  readonly #host: Host;
  readonly #operations: Operations;
  readonly #pending: Set<Pending> = new Set();
  #groups: readonly Edge[] = [];
  #gaveWayAt = Number.NEGATIVE_INFINITY;
  #alertedAt = Number.NEGATIVE_INFINITY;
  /** Set from the scheduling of a check until its end. */
  #cancel: (() => void) | undefined;

  constructor(host: Host, operations: Operations) {
    this.#host = host;
    this.#operations = operations;
  }

  /** Settles like `operation`, or rejects with `ConflictError` if the transaction gives way. */
  watch(
    attempt: RunningTransaction,
    site: Site,
    deadline: number,
    operation: Promise<unknown>,
  ): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const pending: Pending = {
      attempt,
      site,
      isReturn: this.#operations.returnsTo(attempt.id, site),
      since: this.#host.clock.now(),
      deadline,
      reject,
      edges: [],
      confirmed: 0,
    };
    const end = (): void => {
      this.#pending.delete(pending);
      // The response may show that the participant is a database.
      if (this.#pending.size > 0 && this.#operations.mayDeadlock(attempt.id)) this.#schedule();
    };
    this.#pending.add(pending);
    promise.then(end, end);
    operation.then(resolve, reject);
    if (this.#operations.mayDeadlock(attempt.id)) this.#schedule();
    return promise;
  }

  get #isAlert(): boolean {
    return this.#host.clock.now() < this.#alertedAt + alertMs;
  }

  #atRisk(): Pending[] {
    return [...this.#pending].filter(({ attempt }) => this.#operations.mayDeadlock(attempt.id));
  }

  #schedule(): void {
    const began = this.#host.clock.now();
    const calmMs = Math.min(Math.max(pauseMs, this.#pending.size * pausePerOperationMs), pauseMsMax);
    this.#cancel ??= this.#host.clock.wake(began + (this.#isAlert ? alertPauseMs : calmMs), async () => {
      const waiting = this.#atRisk();
      if (waiting.some(({ since }) => since <= began)) await this.#check(waiting);
      this.#cancel = undefined;
      if (this.#atRisk().length > 0) this.#schedule();
    });
  }

  async #check(waiting: readonly Pending[]): Promise<void> {
    const now = this.#host.clock.now();
    const own = (): Edge[] => [...this.#groups, ...waiting.flatMap(({ edges }) => edges)];
    const ids = [...new Set(waiting.map(({ attempt }) => attempt.id))];
    const post = now < this.#gaveWayAt + alertMs ? [alert, ...own()] : own();
    const { positions, groups, posted } = await this.#operations.waitsOf({
      from: this.#host.id,
      ids,
      posted: post,
    });
    if (posted.some(([held]) => held === alert[0])) this.#alertedAt = now;
    const byId = Map.groupBy(positions, ({ id }) => id);
    const busy = new Set(waiting.map(({ attempt, site }) => `${attempt.id} ${siteKey(site)}`));
    const waits = ({ id, site, awaits }: Located): boolean => awaits.length > 0 && busy.has(`${id} ${site}`);
    for (const one of waiting) {
      // A wait counts only if its operation was pending during the whole check.
      const all = (this.#pending.has(one) && byId.get(one.attempt.id)) || [];
      const here = all.filter((at) => waits(at) && at.site === siteKey(one.site));
      const elsewhere = all.filter((at) => !waits(at));
      one.confirmed = here.some(({ evidence }) => evidence !== "none") ? one.confirmed + 1 : 0;
      one.edges = here.flatMap((at) => edgesOf({ ...at, awaits: this.#awaited(one, at) }, elsewhere));
    }
    const awaited = new Set(waiting.flatMap(({ edges }) => edges.map((edge) => edge[1])));
    this.#groups = groups.filter(([pool]) => awaited.has(pool));
    let stuck = new Set(stuckEdges([...own(), ...posted]));
    if (stuck.size === 0) return;
    for (const one of waiting.toSorted((a, b) => startOf(b.attempt.id) - startOf(a.attempt.id))) {
      if (!one.edges.some((edge) => stuck.has(edge) && closesCycle(edge, [...stuck]))) continue;
      one.attempt.gaveWay = true;
      one.reject(new ConflictError(one.site.name, true));
      for (const edge of one.edges) stuck.delete(edge);
      stuck = new Set(stuckEdges([...stuck]));
      this.#gaveWayAt = this.#alertedAt = now;
    }
  }

  /** Returns what the operation waits for, as far as the evidence suffices. */
  #awaited(pending: Pending, { evidence, awaits, suspects = [] }: Located): readonly Resource[] {
    const { attempt, since, deadline, confirmed, isReturn } = pending;
    const waitedMs = this.#host.clock.now() - since;
    if (evidence === "blocker" || waitedMs >= (deadline - since) / 2) return awaits;
    // A single count of waits can mislead, because statements begin and end while it is taken.
    if (confirmed < (this.#isAlert ? 1 : 3) || (waitedMs < reluctantMs && !attempt.retriesEasily()))
      return [];
    // A program that locks in one order may return to a database too. So all that could block it there must be stuck.
    return isReturn ? suspects : awaits;
  }

  stop(): void {
    this.#cancel?.();
  }
}

function edgesOf({ id, origin, awaits }: Located, elsewhere: readonly Located[]): Edge[] {
  const rank = startOf(id) >>> 0;
  return elsewhere.flatMap((other) =>
    other.holds.flatMap((held) => {
      // If two participants share a database of MySQL, their names tell them apart, or else their nodes.
      const isNamesake = siteOf(origin).name === siteOf(other.origin).name;
      const part = (key: string): number => resourceOf(held, isNamesake ? key : siteOf(key).name);
      return awaits.map(
        (one): Edge => (one === held ? [part(other.origin), part(origin), rank] : [held, one, rank]),
      );
    }),
  );
}
