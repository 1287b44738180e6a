import type { Clock } from "@coterie/ports";
import type { Digest, DigestRecord } from "../../gen/log.ts";
import type { GroupJournal } from "../../journal/group-journal.ts";

/** Under load, a digest is stored at most this often. */
const storeEveryMs = 1_000;

/** What a member remembers of its digests across restarts. */
export class StoredDigests {
  readonly #journal: Pick<GroupJournal, "digests" | "noteDigests">;
  readonly #clock: Clock;
  #record: DigestRecord;
  #storedAt = Number.NEGATIVE_INFINITY;

  constructor(journal: Pick<GroupJournal, "digests" | "noteDigests">, clock: Clock) {
    this.#journal = journal;
    this.#clock = clock;
    this.#record = journal.digests ?? { digests: [], wallMs: 0, isEnforced: false, doubtedAt: 0 };
  }

  get digests(): readonly Digest[] {
    return this.#record.digests;
  }

  get wallMs(): number {
    return this.#record.wallMs;
  }

  get isEnforced(): boolean {
    return this.#record.isEnforced;
  }

  get doubtedAt(): number {
    return this.#record.doubtedAt;
  }

  get hasOwnResults(): boolean {
    return this.#record.hasOwnResults === true;
  }

  /** The last entry whose effect a digest of the whole state covers. */
  get coveredIndex(): number {
    return this.digests.find(({ isWhole }) => isWhole)?.index ?? 0;
  }

  /** Keeps the latest digest of the whole state, and the latest sample after it. `mayWait`: a later digest will follow. */
  add(digest: Digest, mayWait: boolean): void {
    if (mayWait && this.#clock.now() - this.#storedAt < storeEveryMs) return;
    const whole = this.digests.filter(({ isWhole, index }) => isWhole && index < digest.index);
    this.replace(digest.isWhole ? [digest] : [...whole, digest]);
  }

  replace(digests: Digest[]): void {
    this.#storedAt = this.#clock.now();
    this.#write({ digests, wallMs: this.#clock.wall() });
  }

  enforce(): void {
    if (!this.isEnforced) this.#write({ isEnforced: true });
  }

  doubt(doubtedAt: number, hasOwnResults = false): void {
    if (doubtedAt !== this.doubtedAt || hasOwnResults !== this.hasOwnResults)
      this.#write({ doubtedAt, hasOwnResults });
  }

  #write(change: Partial<DigestRecord>): void {
    this.#record = { ...this.#record, ...change };
    this.#journal.noteDigests(this.#record);
  }
}
