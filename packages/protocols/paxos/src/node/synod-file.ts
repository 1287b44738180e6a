import type { Host } from "@coterie/host";
import type { AtomicFile } from "@coterie/storage";
import { SynodRecord } from "../gen/paxos.ts";

/** An attempt has two phases. In each, an acceptor may have to finish one write before it begins the next. */
const writesPerAttempt = 4;

/** Stores an agreement's record. Each record includes the promises of the earlier ones, so only the latest is written. */
export class SynodFile {
  readonly #file: AtomicFile;
  readonly #clock: Host["clock"];
  readonly #quorums: string;
  #next: SynodRecord | undefined;
  #last: Promise<void> = Promise.resolve();
  #writeMs = 0;
  #writingSince: number | undefined;

  constructor(file: AtomicFile, clock: Host["clock"], quorums: string) {
    this.#file = file;
    this.#clock = clock;
    this.#quorums = quorums;
  }

  /** How long an attempt waits for disks that are as fast as this one. */
  get attemptMs(): number {
    const now = this.#clock.now();
    return writesPerAttempt * Math.max(this.#writeMs, now - (this.#writingSince ?? now));
  }

  /** Resolves once this record or a later one is durable. */
  store(record: SynodRecord): Promise<void> {
    if (this.#next === undefined) this.#last = this.#last.then(() => this.#write());
    this.#next = record;
    return this.#last;
  }

  settled(): Promise<void> {
    return this.#last.catch(() => {});
  }

  async #write(): Promise<void> {
    const bytes = SynodRecord.encode({ ...this.#next!, quorums: this.#quorums }).finish();
    this.#next = undefined;
    this.#writingSince = this.#clock.now();
    await this.#file.replace(bytes);
    this.#writeMs = this.#clock.now() - this.#writingSince;
    this.#writingSince = undefined;
  }
}
