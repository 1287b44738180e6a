import type { Cancel } from "@coterie/ports";
import { ChangeWaiter, type ClockJumps } from "@coterie/service-kit/internal";
import { StoreLimitError } from "@coterie/store";
import { type Due, dueKey, dueValue, type KeyRange, ObjectKeys } from "../core/keys.ts";
import { shares } from "../core/storage/reserve-shares.ts";
import type { Activations } from "./activations/activations.ts";
import type { Parts } from "./parts.ts";
import type { Registry } from "./placement/registry.ts";
import type { Quarantine } from "./quarantine.ts";
import type { Committer } from "./storage/committer.ts";
import type { DuePage } from "./wiring.ts";

/** The index is read at least this often, to notice steps of the wall clock and alarms that other nodes have set. */
const pollMs = 1_000;
/** After a reading of the whole index, the next one waits this many times as long as that reading took. */
const restFactor = 100;
const wholeEveryMsMax = 10_000;
const runningMax = 256;
/** An object may move between the count of an attempt and its start, so fewer lost attempts prove nothing. */
const lostAttemptsMin = 3;
/** A higher limit includes the first loss, which the index lacks. So an alarm causes no more crashes than a step survives. */
const smallLimitMax = 5;

const limitOf = (lostAttemptsMax: number): number =>
  lostAttemptsMax > smallLimitMax ? lostAttemptsMax - 1 : Math.max(lostAttemptsMin, lostAttemptsMax);

export interface AlarmParts extends Parts {
  readonly registry: Registry;
  readonly activations: Activations;
  readonly committer: Committer;
  readonly quarantine: Quarantine;
  readonly jumps: ClockJumps | undefined;
}

/** Wakes the objects of one type that are due and run on this node. It reads the index in the store, and keeps no copy. */
export class Alarms {
  readonly #parts: AlarmParts;
  readonly #type: string;
  readonly #changes: ChangeWaiter;
  readonly #ends: ChangeWaiter;
  /** The objects that were woken and have not finished, by name. */
  readonly #running: Map<string, Promise<void>> = new Map();
  /** Those of them that may be due again, with that time. */
  readonly #skipped: Map<string, number> = new Map();
  /** Those of them that wait in the quarantine. They do not count towards `runningMax`. */
  readonly #waiting: Map<string, { readonly revision: number; readonly wait: AbortController }> = new Map();
  /** The wall clock of the next reading. */
  #next = Number.POSITIVE_INFINITY;
  #isReading = false;
  /**
   * The next reading begins at this time of the index. The store has to step over recently deleted entries, and nearly all
   * earlier entries are deleted.
   */
  #from = 0;
  /** When the whole index is read next, for overdue entries that other nodes have written. */
  #wholeAt = 0;

  constructor(parts: AlarmParts, type: string) {
    this.#parts = parts;
    this.#type = type;
    this.#changes = new ChangeWaiter(parts.host.clock);
    this.#ends = new ChangeWaiter(parts.host.clock);
  }

  /** Makes sure that the index is read by this time of the wall clock. */
  wakeBy(at: number): void {
    this.#from = Math.min(this.#from, at);
    // A client's reading takes a round trip. If each commit in that time caused another reading, it would never rest.
    if (this.#isReading) this.#next = Math.min(this.#next, at);
    else if (at < this.#next) this.#changes.onChange();
  }

  async run(): Promise<void> {
    const { host, stopped } = this.#parts;
    while (!stopped.aborted) {
      this.#isReading = true;
      this.#next = Number.POSITIVE_INFINITY;
      const next = await this.#startDue().catch(() => {
        this.#from = 0;
        return Number.POSITIVE_INFINITY;
      });
      const wall = host.clock.wall();
      this.#isReading = false;
      this.#next = Math.min(this.#next, next, wall + pollMs);
      await this.#changes.next([stopped], host.clock.now() + Math.max(1, this.#next - wall));
    }
  }

  /** Returns the time of the first entry that is not due yet, if that is soon. */
  async #startDue(): Promise<number> {
    const { host, wiring, options, stopped, jumps, activations, registry } = this.#parts;
    if (registry.pause.isOn) return Number.POSITIVE_INFINITY;
    // An alarm that fires by a wrong clock would also set its successor by that clock.
    if (jumps?.isInDoubt()) return Number.POSITIVE_INFINITY;
    const [now, began] = [Math.max(0, Math.floor(host.clock.wall())), host.clock.now()];
    const from = began >= this.#wholeAt ? 0 : Math.min(this.#from, now);
    const keyAt = (at: number): string => dueKey(options.prefix, this.#type, at);
    this.#from = now;
    let rest: KeyRange | null = { from: keyAt(from), to: keyAt(now + pollMs) };
    for (let isFirst = true; rest !== null && !stopped.aborted; isFirst = false) {
      const page: DuePage = await wiring.readDue(this.#type, rest);
      if (isFirst && from === 0)
        this.#wholeAt =
          began + Math.min(wholeEveryMsMax, Math.max(pollMs, restFactor * (host.clock.now() - began)));
      for (const due of page.dues) {
        if (due.at > now) return due.at;
        while (this.#running.size - this.#waiting.size >= runningMax && !stopped.aborted)
          await this.#ends.next([stopped]);
        const waiting = this.#waiting.get(due.name);
        // An alarm that was set again is no suspect.
        if (waiting && waiting.revision < due.revision) waiting.wait.abort();
        if (this.#running.has(due.name)) this.#skipped.set(due.name, due.at);
        else if (activations.takesDue(due)) void this.start(due);
      }
      rest = page.rest;
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Runs what is due for an object, unless that has begun already. Resolves when it has ended. */
  start(due: Due): Promise<void> {
    const { name } = due;
    const running =
      this.#running.get(name) ??
      this.#attempt(due).then((isCommitted) => {
        this.#running.delete(name);
        this.#ends.onChange();
        const again = this.#skipped.get(name);
        this.#skipped.delete(name);
        // A failure waits for the next poll.
        if (!isCommitted) this.#from = Math.min(this.#from, due.at, again ?? due.at);
        else if (again !== undefined) this.wakeBy(again);
      });
    this.#running.set(name, running);
    return running;
  }

  async #isolate({ type, name, lostAttempts, revision }: Due): Promise<Cancel> {
    const wait = new AbortController();
    this.#waiting.set(name, { revision, wait });
    const suspect = { id: `${type}/${name}`, losses: lostAttempts + 1, signal: wait.signal };
    const leave = await this.#parts.quarantine.enter(suspect);
    this.#waiting.delete(name);
    return leave;
  }

  /**
   * An alarm that was due when a node failed may have caused the failure. Such an alarm is counted as lost before it runs, and
   * its commit takes that back. Resolves with whether that commit has succeeded.
   */
  async #attempt(due: Due): Promise<boolean> {
    const { activations, registry, committer, options } = this.#parts;
    const { type, name, at, version, lostAttempts, revision } = due;
    if (lostAttempts >= limitOf(options.lostAttemptsMax)) return activations.runDue(due, lostAttempts);
    if (lostAttempts === 0 && at > registry.disturbedAt) return activations.runDue(due);
    const leave = lostAttempts > 0 ? await this.#isolate(due) : undefined;
    try {
      if (!activations.takesDue(due)) return false;
      const key = new ObjectKeys(options.prefix, type, name).due(at);
      const count = (from: number, count: number): Promise<number | undefined> =>
        committer.commit(
          { if: [[key, "revision", "=", from]], do: [{ put: key, value: dueValue(version, count) }] },
          shares.end,
        );
      const counted = await count(revision, lostAttempts + 1);
      if (counted === undefined) return false;
      if (await activations.runDue(due)) return true;
      // The process has survived, although the commit has failed.
      await count(counted, lostAttempts).catch(() => {});
      return false;
    } catch (error) {
      // In a full store, the alarm runs without being counted. It may be the one that makes room.
      return error instanceof StoreLimitError && (await activations.runDue(due));
    } finally {
      leave?.();
    }
  }
}
