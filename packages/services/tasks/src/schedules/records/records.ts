import { asRunningWork, type Deadline } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { dayMs } from "../cron/plain-pattern.ts";
import { RecordQueue } from "./record-queue.ts";

/** A message in `lastRunsQueue`: the schedule has added all its jobs up to this time. */
export interface LastRun {
  readonly schedule: string;
  readonly at: number;
  /** The pattern and time zone of the process that wrote the record. A stored record may lack both. */
  readonly pattern?: string;
  readonly timeZone?: string | undefined;
  /** The clock's time when the schedule was declared, or when it last caught up after a gap. A stored record may lack it. */
  readonly steadySince?: number;
}

const ownersQueue = "coterie.schedules";
const lastRunsQueue = "coterie.last-runs";
/** How many answers of `ownerOf` are kept for other schedules with the same slot. */
const ownersMax = 1_000;
/** How far the clocks of two processes may differ. */
export const skewMsMax = 300_000;

/**
 * A record from the future counts only if the schedule has really passed through the time `now`. If the schedule has jumped over
 * that time, a clock was ahead, and the record must not silence the schedule.
 */
function isPlausible({ at, steadySince = at - skewMsMax }: LastRun, now: number): boolean {
  return at <= now || (steadySince <= now && at <= now + dayMs);
}

/** What the schedules of all processes share. The records are messages in two queues that have no consumers. */
export class ScheduleRecords {
  readonly #clock: Clock;
  readonly #queues: Queues;
  readonly #owners: Map<string, Promise<string | undefined>> = new Map();
  readonly #lastRuns: RecordQueue<LastRun>;
  #isDeleting = false;
  readonly #outdated: Set<number> = new Set();

  constructor(clock: Clock, queues: Queues) {
    this.#clock = clock;
    this.#queues = queues;
    this.#lastRuns = new RecordQueue(clock, queues, {
      name: lastRunsQueue,
      keyOf: ({ schedule }) => schedule,
    });
  }

  /** Returns the value that was first proposed for `slot`, by any process. The answer never changes. */
  ownerOf(slot: string, proposed: string): Promise<string | undefined> {
    if (!this.#owners.has(slot)) {
      const owner = this.#propose(slot, proposed);
      if (this.#owners.size === ownersMax) this.#owners.clear();
      this.#owners.set(slot, owner);
      owner.catch(() => this.#owners.delete(slot));
    }
    return this.#owners.get(slot)!;
  }

  async #propose(slot: string, proposed: string): Promise<string | undefined> {
    const queue = await this.#queues.open<string>(ownersQueue, {
      rememberMs: 36_500 * dayMs,
      deadLetters: null,
    });
    const first = await this.#queues.inspect(await asRunningWork(() => queue.put(proposed, { id: slot })));
    return first?.body as string | undefined;
  }

  /** The latest record of a schedule. Also deletes the older records. */
  async lastRunOf(schedule: string): Promise<LastRun | undefined> {
    await this.#lastRuns.catchUp();
    const records = this.#lastRuns.entriesOf(schedule).map(({ id, body }) => ({ ...body, id }));
    const plausible = records.filter((record) => isPlausible(record, this.#clock.wall()));
    const latest = plausible.sort((a, b) => b.at - a.at || b.id - a.id)[0];
    // Records from the future stay, because this process's clock may be the wrong one.
    for (const { id } of plausible) if (id < latest!.id) this.#outdated.add(id);
    void this.#deleteOutdated();
    return latest;
  }

  /** Whether `lastRunOf` has seen any record of a schedule, even one from the future. */
  knows(schedule: string): boolean {
    return this.#lastRuns.entriesOf(schedule).length > 0;
  }

  /** Records when a new schedule was declared. If several processes do so on the same day, the first counts. */
  recordStart(start: LastRun): Promise<void> {
    return this.#record(start, `start ${Math.floor(start.at / dayMs)}`);
  }

  recordRun(run: LastRun): Promise<void> {
    return this.#record(run, String(run.at));
  }

  async #record(record: LastRun, label: string): Promise<void> {
    const queue = await this.#lastRuns.open();
    await asRunningWork(() => queue.put(record, { id: `${record.schedule} ${label}` }));
  }

  /** Deletes the records of a schedule that was removed, so that it does not catch up on this time if it returns. */
  async forget(schedule: string, time: Deadline): Promise<void> {
    await this.#lastRuns.update();
    await this.#lastRuns.delete(
      this.#lastRuns.entriesOf(schedule).map(({ id }) => id),
      time.left,
    );
  }

  async #deleteOutdated(): Promise<void> {
    if (this.#isDeleting) return;
    this.#isDeleting = true;
    try {
      while (this.#outdated.size > 0) {
        const ids = [...this.#outdated];
        await this.#lastRuns.delete(ids);
        for (const id of ids) this.#outdated.delete(id);
      }
    } catch {
      // There is no majority. The next run tries again.
    }
    this.#isDeleting = false;
  }
}
