import { errorText, type Host } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import type { MetricsPeriod } from "../metrics-history.ts";
import { HistoryTable, periods } from "./history-table.ts";
import type { Sample } from "./samples.ts";

const folder = "history";
/** While jobs run, a crash loses at most this much of each table. */
const busySaveMs: Readonly<Record<MetricsPeriod, number>> = { hour: 60_000, day: 300_000, week: 300_000 };
/** Without jobs, the tables only record that the node was there, and its writes. */
const quietSaveMs = 1_800_000;
/** Timers are not exact. */
const slackMs = 1_000;

/** The table of one period and its file. The history is only a convenience, so no error of the file stops the node. */
export class StoredHistory {
  readonly table: HistoryTable;
  readonly #period: MetricsPeriod;
  readonly #path: string;
  readonly #host: Pick<Host, "clock" | "warn">;
  readonly #disk: Disk | undefined;
  #file: AtomicFile | undefined;
  #savedAt: number;
  #hasNewJobs = false;
  #saving: Promise<void> | undefined;
  #hasWarned = false;

  /** Opens the tables of all periods. Without a disk, they stay in memory. */
  static async openAll(
    host: Pick<Host, "clock" | "warn">,
    disk: Disk | undefined,
  ): Promise<ReadonlyMap<MetricsPeriod, StoredHistory>> {
    const names = (await disk?.list(folder).catch(() => undefined)) ?? [];
    const all = new Map<MetricsPeriod, StoredHistory>();
    for (const period of Object.keys(periods) as MetricsPeriod[]) {
      const history = new StoredHistory(host, disk, period);
      if (names.includes(period)) await history.#load();
      all.set(period, history);
    }
    return all;
  }

  private constructor(host: Pick<Host, "clock" | "warn">, disk: Disk | undefined, period: MetricsPeriod) {
    this.table = new HistoryTable(period);
    this.#period = period;
    this.#path = `${folder}/${period}`;
    this.#host = host;
    this.#disk = disk;
    this.#savedAt = host.clock.now();
  }

  async #load(): Promise<void> {
    try {
      const file = await openAtomicFile(this.#disk!, this.#path);
      this.table.decode(file.value!);
      this.#file = file;
    } catch (error) {
      this.#host.warn(
        `The charts of the last ${this.#period} begin again, because ${this.#path} cannot be read. No other data is affected. ${errorText(error)}`,
      );
    }
  }

  add(time: number, sample: Sample): void {
    this.table.add(time, sample);
    this.#hasNewJobs ||= sample.jobs.size > 0;
  }

  /** Saves the table if that is due, and no earlier save is still running. */
  async saveIfDue(): Promise<void> {
    const everyMs = this.#hasNewJobs ? busySaveMs[this.#period] : quietSaveMs;
    if (this.#saving === undefined && this.#unsavedMs >= everyMs - slackMs) await this.#save();
  }

  /** A node that ran only briefly and saw no jobs writes nothing. */
  async close(): Promise<void> {
    await this.#saving;
    if (this.#hasNewJobs || this.#unsavedMs >= busySaveMs.hour) await this.#save();
  }

  get #unsavedMs(): number {
    return this.#host.clock.now() - this.#savedAt;
  }

  async #save(): Promise<void> {
    if (this.#disk === undefined) return;
    this.#savedAt = this.#host.clock.now();
    this.#hasNewJobs = false;
    this.#saving = this.#write(this.#disk);
    await this.#saving;
    this.#saving = undefined;
  }

  async #write(disk: Disk): Promise<void> {
    try {
      this.#file ??= await openAtomicFile(disk, this.#path, { discardsDamage: true });
      await this.#file.replace(this.table.encode());
      this.#hasWarned = false;
    } catch (error) {
      // After a failure, an atomic file must be opened again.
      this.#file = undefined;
      if (!this.#hasWarned)
        this.#host.warn(
          `${this.#path} was not saved, so a restart would leave a gap in the charts. The node tries again later. ${errorText(error)}`,
        );
      this.#hasWarned = true;
    }
  }
}
