// Finds runs that get no slot, because the jobs of all holders only wait. It reads the scheduler's keys, and changes nothing.
import { limitsPrefix } from "../core/keys.ts";
import { limiterName } from "../core/runtime.ts";
import { decodeRecord } from "../core/storage/record.ts";
import { decode } from "../core/values/json.ts";
import { mayFreeSlotSoon } from "../workflows/jobs/job-retries.ts";
import type { KeyUsage, Ticket, Usage } from "../workflows/limiter/scheduler.ts";
import { type HistoryItem, isTurn } from "../workflows/state.ts";
import { keysAt, type Reading } from "./reading.ts";
import type { TypeAddress } from "./views.ts";

/** A job in its queue. */
interface QueuedJob {
  readonly queue: string;
  readonly key: string | undefined;
  readonly state: string;
  readonly attempt: number;
  readonly putAt: Date | undefined;
}
type FindJob = (id: number) => Promise<QueuedJob | null>;

const patienceMs = 1_800_000;
const holdersMax = 10_000;
const keysMax = 1_000;
/** So many waiters of a key, and latest items of a waiter, are read. */
const sampleMax = 10;

const isDelayed = ({ state, attempt }: QueuedJob): boolean => state === "delayed" && attempt > 0;

/** Lives for one check of one workflow. */
export class HeldSlots {
  readonly #reading: Reading;
  readonly #type: TypeAddress;
  readonly #findJob: FindJob;
  readonly #prefix: string;
  readonly #longAgo: number;

  constructor(reading: Reading, { prefix, type }: TypeAddress, findJob: FindJob) {
    this.#reading = reading;
    this.#type = { prefix, type };
    this.#findJob = findJob;
    this.#prefix = `${limitsPrefix(prefix)}${type}/`;
    this.#longAgo = reading.clock.wall() - patienceMs;
  }

  /** The ids of the holders, and of one run that has long waited for them. */
  async find(): Promise<{ readonly holders: readonly string[]; readonly waiter: string } | undefined> {
    if ((await this.#tickets("waiting/", 1)).length === 0) return undefined;
    const all = await this.#tickets("held/", holdersMax);
    if (all.length < holdersMax && (await this.#onlyWait(all)) && !(await this.#hasGrantedLately())) {
      // A key that is due in the line waits only for the limits of the type.
      const [first] = (await this.#reading.range({ prefix: `${this.#prefix}line/` }, 1)).entries;
      const isDue = first && ((await this.#placeOf(first.value)) ?? 0) <= this.#reading.clock.wall();
      const waiter = isDue ? await this.#longWaiter(first.value) : undefined;
      if (waiter !== undefined) return { holders: all.map(({ id }) => id).sort(), waiter };
    }
    const holders: string[] = [];
    let waiter: string | undefined;
    const oldestFirst = all.toSorted((a, b) => a.at - b.at);
    for (const [key, same] of [...Map.groupBy(oldestFirst, ({ key }) => key)].slice(0, keysMax)) {
      if (same.at(-1)!.at > this.#longAgo || (await this.#placeOf(key)) !== undefined) continue;
      const found = await this.#longWaiter(key);
      if (found === undefined || !(await this.#onlyWait(same))) continue;
      waiter ??= found;
      holders.push(...same.map(({ id }) => id));
    }
    return waiter === undefined ? undefined : { holders: holders.sort(), waiter };
  }

  async #tickets(list: string, countMax: number): Promise<Ticket[]> {
    const prefix = this.#prefix + list;
    const tickets: Ticket[] = [];
    for (let from = prefix; ;) {
      const { entries, hasMore } = await this.#reading.range({ prefix, from }, Math.min(countMax, 1_000));
      tickets.push(...entries.map(({ value }) => JSON.parse(value) as Ticket));
      if (!hasMore || tickets.length >= countMax) return tickets;
      from = `${entries.at(-1)!.key}\0`;
    }
  }

  /** When a key has its turn. A key with waiters has no turn only if it has used up its own slots. */
  async #placeOf(key: string): Promise<number | undefined> {
    const entry = await this.#reading.get(`${this.#prefix}keys/${key}`);
    return entry ? (JSON.parse(entry.value) as KeyUsage).place?.[0] : undefined;
  }

  /** Under a rate, a backlog can move although no holder works at this moment. */
  async #hasGrantedLately(): Promise<boolean> {
    const entry = await this.#reading.get(keysAt({ ...this.#type, name: limiterName }).record);
    const state = entry && decodeRecord(entry.value).state;
    const starts = state ? (decode(state) as { limiter?: Usage }).limiter?.starts : undefined;
    return (starts?.at(-1)?.[0] ?? 0) > this.#longAgo;
  }

  /** A recent job shows that the slots change hands, or that their runs get on. */
  async #onlyWait(holders: readonly Ticket[]): Promise<boolean> {
    const jobs: QueuedJob[] = [];
    for (const { id: name } of holders) {
      const run = (await this.#reading.run({ ...this.#type, name }))?.run;
      if (run?.status !== "running" || run.slot?.status !== "held") return false;
      const work = run.open.filter(
        ({ kind, state }) => kind === "task" || (kind === "step" && state !== "backing-off"),
      );
      if (work.length === 0 || mayFreeSlotSoon(work)) return false;
      for (const { taskId } of work) {
        const job = taskId === undefined ? null : await this.#findJob(taskId);
        if (!job || Number(job.putAt ?? 0) > this.#longAgo) return false;
        if (!isDelayed(job) && job.state !== "blocked") return false;
        const { queue, key, state, attempt, putAt } = job;
        jobs.push({ queue, key, state, attempt, putAt });
      }
    }
    // A job may wait behind a delayed one with its key.
    const lines = Map.groupBy(jobs, ({ queue, key }) => JSON.stringify([queue, key]));
    return jobs.length > 0 && [...lines.values()].every((line) => line.some(isDelayed));
  }

  /** A ticket has only the time of its run's start. The run's steps and its latest turn tell since when it needs the slot. */
  async #longWaiter(key: string): Promise<string | undefined> {
    for (const { id: name, at } of await this.#tickets(`waiting/${key}/`, sampleMax)) {
      const address = { ...this.#type, name };
      const found = at <= this.#longAgo ? await this.#reading.run(address) : undefined;
      if (!found) continue;
      const last = found.record.i[2];
      const latest = keysAt(address).entries("i", Math.max(1, last - sampleMax + 1), last);
      const { entries } = await this.#reading.range(latest, sampleMax);
      const turns = entries.map(({ value }) => decode(value) as HistoryItem).filter(isTurn);
      const turnAt =
        turns.findLast(({ started }) => started.some((one) => /^(step|task) /.test(one)))?.at ?? at;
      const dueTimes = found.run.open
        .filter(({ kind }) => kind === "step" || kind === "task")
        .map(({ state, until, watch }) => (state === "backing-off" ? until : watch?.retry?.at) ?? turnAt);
      if (Math.min(...dueTimes) <= this.#longAgo) return name;
    }
  }
}
