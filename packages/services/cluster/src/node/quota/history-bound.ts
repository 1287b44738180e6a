import { sleep } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import type { Store } from "@coterie/store";
import { type AgedGroup, agedMarks, type HistoryAges, storingAges } from "@coterie/store/internal";
import { heldGroupsOf, shardsOf } from "@coterie/store/internal/face";

export const defaultHistoryMs = 86_400_000;
/** How often the ages are stored within the time that a revision is kept. */
const updates = 24;
const retryMs = 200;

type Command = Parameters<AgedGroup["propose"]>[0];

/** Gives a store without data its age bound. A store that has data gets one only from the option. */
export async function boundNewStore(store: Store, ages: HistoryAges, wait: Wait): Promise<void> {
  const [held, shards] = [heldGroupsOf(store) as readonly (AgedGroup | undefined)[], shardsOf(store)];
  const isEmpty = (group: AgedGroup | undefined): boolean =>
    group ? group.state.keyspace.bytes + group.state.keyspace.historyBytes === 0 : store.revision <= 1;
  if (!held.every(isEmpty)) return;
  await Promise.all(
    held.map((group, i) => group?.state.ages ?? (shards[i] ?? group!).propose(storingAges(ages), wait)),
  );
}

/**
 * Compacts the old revisions of one group, by size and by age. The ages are part of the group's state, so they survive
 * elections, restarts and restores.
 */
export class HistoryBound {
  /** Infinite while another node is responsible. */
  bytesMax: number = Number.POSITIVE_INFINITY;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #keepMs: number | undefined;
  /** The stored ages, when this node first saw them, and how old they were then by the wall clock. */
  #known: { readonly ages: HistoryAges; readonly at: number; readonly pauseMs: number } | undefined;
  #seen: { readonly revision: number; readonly at: number } | undefined;
  #isProposing = false;

  /** `keepMs` replaces the stored bound. */
  constructor(clock: Clock, signal: AbortSignal, keepMs: number | undefined) {
    this.#clock = clock;
    this.#signal = signal;
    this.#keepMs = keepMs;
  }

  /** Call this regularly on each node that holds the group. After a failed proposal, the next call tries again. */
  checkAge(group: AgedGroup, leads: boolean): void {
    const command = this.#next(group);
    if (command && leads) void this.#propose(group, command);
  }

  /** Call this after each change, because a timer could come too late. */
  checkSize(group: AgedGroup, onCompacted: (bytesMax: number, revision: number) => void): void {
    const [{ keyspace }, { bytesMax }] = [group.state, this];
    const revision = Math.ceil((keyspace.compacted + keyspace.revision) / 2);
    if (keyspace.historyBytes > bytesMax && revision > keyspace.compacted)
      void this.#propose(group, { type: "compact", revision }, () => onCompacted(bytesMax, revision));
  }

  async #propose(group: AgedGroup, command: Command, onDone?: () => void): Promise<void> {
    if (this.#isProposing || this.#signal.aborted) return;
    this.#isProposing = true;
    // The group may have no leader, or another node may have compacted first.
    const result = await group.propose(command, { signal: this.#signal }).catch(() => undefined);
    if (result && result.refused === undefined) onDone?.();
    else await sleep(this.#clock, retryMs, this.#signal).catch(() => {});
    this.#isProposing = false;
  }

  #next({ state: { ages, keyspace } }: AgedGroup): Command | undefined {
    const [at, keepMs] = [this.#clock.now(), this.#keepMs ?? ages?.keepMs];
    if (keepMs === undefined) return undefined;
    const wall = Math.max(this.#clock.wall(), ages?.wall ?? 0);
    if (ages?.keepMs !== keepMs) return storingAges({ wall, marks: [], ...ages, keepMs });
    // Later ages are fresh, so a difference to their wall clock would only be skew.
    if (this.#known?.ages !== ages) this.#known = { ages, at, pauseMs: this.#known ? 0 : wall - ages.wall };
    const latest = { revision: keyspace.revision, at };
    if (this.#seen?.revision !== latest.revision && !this.#isDue(at, keepMs)) this.#seen = latest;
    if (keyspace.historyBytes === 0) return undefined;
    const kept = ages.marks.filter(({ revision }) => revision > keyspace.compacted);
    const expired = kept.findLast(({ ageMs }) => ageMs >= keepMs);
    if (expired) return { type: "compact", revision: expired.revision };
    if (!this.#isDue(at, keepMs)) return undefined;
    const marks = agedMarks(kept, this.#known.pauseMs, at - this.#known.at);
    for (const { revision, at: since } of [this.#seen ?? latest, latest])
      if (revision > (marks.at(-1)?.revision ?? keyspace.compacted))
        marks.push({ revision, ageMs: at - since, doubtMs: 0 });
    return storingAges({ keepMs, wall, marks });
  }

  #isDue(now: number, keepMs: number): boolean {
    return this.#known!.pauseMs + now - this.#known!.at >= keepMs / updates;
  }
}
