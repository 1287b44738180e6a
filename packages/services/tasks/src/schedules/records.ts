import type { Clock } from "@coterie/host";
import type { Queue, Queues } from "@coterie/queue";

/** A message in `lastRunsQueue`: the schedule has added all its tasks up to this time. */
export interface LastRun {
  readonly schedule: string;
  readonly at: number;
  /** The pattern and time zone of the process that wrote the record. Records of older code have neither. */
  readonly pattern?: string;
  readonly timeZone?: string | undefined;
  /** The clock's time when the schedule was declared, or when it last caught up after a gap. Records of older code lack it. */
  readonly steadySince?: number;
}

/** The records of each schedule, with the numbers of their messages. */
type LastRuns = Map<string, (LastRun & { readonly id: number })[]>;

const ownersQueue = "coterie.schedules";
const lastRunsQueue = "coterie.last-runs";
const dayMs = 86_400_000;
const pageMax = 1_000;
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
  readonly #owners: Map<string, string | undefined> = new Map();
  #reading: Promise<unknown> = Promise.resolve();
  #nextRead: Promise<LastRuns> | undefined;
  #isDeleting = false;
  readonly #outdated: Set<number> = new Set();

  constructor(clock: Clock, queues: Queues) {
    this.#clock = clock;
    this.#queues = queues;
  }

  /** Returns the value that was first proposed for `slot`, by any process. The answer never changes. */
  async ownerOf(slot: string, proposed: string): Promise<string | undefined> {
    if (!this.#owners.has(slot)) {
      const queue = await this.#queues.open<string>(ownersQueue, {
        rememberMs: 36_500 * dayMs,
        deadLetters: null,
      });
      const first = await this.#queues.inspect(await queue.put(proposed, { id: slot }));
      this.#owners.set(slot, first?.body as string | undefined);
    }
    return this.#owners.get(slot);
  }

  /** The latest record of a schedule. Also deletes the older records. */
  async lastRunOf(schedule: string): Promise<LastRun | undefined> {
    const records = (await this.#read()).get(schedule) ?? [];
    const plausible = records.filter((record) => isPlausible(record, this.#clock.wall()));
    const latest = plausible.sort((a, b) => b.at - a.at || b.id - a.id)[0];
    // Records from the future stay, because this process's clock may be the wrong one.
    for (const { id } of plausible) if (id < latest!.id) this.#outdated.add(id);
    void this.#deleteOutdated();
    return latest;
  }

  /** Records when a new schedule was declared. If several processes do so on the same day, the first counts. */
  recordStart(start: LastRun): Promise<void> {
    return this.#record(start, `start ${Math.floor(start.at / dayMs)}`);
  }

  recordRun(run: LastRun): Promise<void> {
    return this.#record(run, String(run.at));
  }

  async #record(record: LastRun, label: string): Promise<void> {
    await (await this.#lastRuns()).put(record, { id: `${record.schedule} ${label}` });
  }

  #lastRuns(): Promise<Queue<LastRun>> {
    return this.#queues.open<LastRun>(lastRunsQueue, { deadLetters: null });
  }

  /** Schedules that are due together share one read, which starts after all their calls. */
  #read(): Promise<LastRuns> {
    this.#nextRead ??= this.#reading.then(() => {
      this.#nextRead = undefined;
      const read = this.#list();
      this.#reading = read.catch(() => {});
      return read;
    });
    return this.#nextRead;
  }

  async #list(): Promise<LastRuns> {
    const queue = await this.#lastRuns();
    const all = [];
    for (let after: string | undefined = ""; after !== undefined; ) {
      const page = await queue.list({ after, limit: pageMax });
      for (const { id, body } of page.messages) all.push({ ...body, id });
      after = page.next;
    }
    return Map.groupBy(all, ({ schedule }) => schedule);
  }

  async #deleteOutdated(): Promise<void> {
    if (this.#isDeleting) return;
    this.#isDeleting = true;
    try {
      while (this.#outdated.size > 0) {
        const ids = [...this.#outdated].slice(0, pageMax);
        await this.#queues.existing(lastRunsQueue).delete(ids);
        for (const id of ids) this.#outdated.delete(id);
      }
    } catch {
      // There is no majority, or a member runs an earlier release. The next run tries again.
    }
    this.#isDeleting = false;
  }
}
