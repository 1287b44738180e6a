import { createHash } from "node:crypto";
import type { DocumentServer, ExportedDocument } from "@coterie/crdt-sync";
import { errorText } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { objectBytes } from "../format/archive.ts";

/** How long documents may delay a segment. */
const exportMs = 200;
const retryMs = 30_000;
const digestLength = 16;
/** A list of digests up to this size follows each change. */
const smallListBytes = 4_096;

const digestOf = ({ name, bytes }: ExportedDocument): string =>
  createHash("sha256").update(JSON.stringify(name)).update(bytes).digest("base64").slice(0, digestLength);

/** A document that cannot be read. */
interface Failure {
  /** A time before its first change that the backup lacks. */
  readonly since: number;
  readonly text: string;
  retryAt: number;
}

/** Knows which documents the backup lacks. */
export class ChangedDocuments {
  readonly #clock: Clock;
  readonly #server: () => DocumentServer | undefined;
  #lastChange = 0;
  #askedAt = 0;
  /** Set while documents are taken, and not in the bucket yet: a time before their changes. */
  #takenSince: number | undefined;
  /** Whether the changes of the taken documents may be older than that. */
  #areTakenInDoubt = false;
  /** For each document, a time before its first change that the backup lacks. */
  readonly #changed: Map<string, number> = new Map();
  /** Documents that an earlier uploader may have missed. They are compared with its digests when there is time. */
  #doubtful: Set<string> | undefined;
  #inherited: ReadonlySet<string> | undefined;
  /** The digests of the copies that the backup has, by name. */
  #digests: Map<string, string> = new Map();
  /** Replaces them once the running base is complete. */
  #withBase: Map<string, string> | undefined;
  /** The size of the documents that were uploaded after the last list of digests. */
  #unlistedBytes = 0;
  readonly #failed: Map<string, Failure> = new Map();

  constructor(clock: Clock, server: () => DocumentServer | undefined) {
    this.#clock = clock;
    this.#server = server;
  }

  /** Why a document is missing from the backup. */
  get problem(): string | undefined {
    return this.#failed.values().next().value?.text;
  }

  /** Grows with each change of a document. */
  get lastChange(): number {
    return this.#server()?.changes?.(this.#lastChange).lastChange ?? this.#lastChange;
  }

  get areDue(): boolean {
    const changes = this.#server()?.changes?.(this.#lastChange);
    if (changes === undefined) return false;
    if (this.#doubtful === undefined) this.#doubtful = new Set(changes.names);
    else for (const name of changes.names) this.#add(name);
    [this.#lastChange, this.#askedAt] = [changes.lastChange, this.#clock.now()];
    for (const [name, { retryAt }] of this.#failed) if (retryAt <= this.#clock.now()) this.#add(name);
    return this.#takenSince !== undefined || this.#changed.size + this.#doubtful.size > 0;
  }

  #add(name: string, since: number = this.#askedAt): void {
    this.#changed.set(name, Math.min(since, this.#changed.get(name) ?? since));
  }

  /** A time before the known changes that wait for an upload. Infinite if there are none. */
  get waitingSince(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const since of this.#changed.values()) oldest = Math.min(oldest, since);
    return oldest;
  }

  /** A time before all changes that the backup lacks, also those of unreadable documents. */
  get missingSince(): number {
    let oldest = this.areInDoubt ? Number.NEGATIVE_INFINITY : this.waitingSince;
    for (const { since } of this.#failed.values()) oldest = Math.min(oldest, since);
    return oldest;
  }

  /** Makes the unreadable documents due at once. */
  retry(): void {
    for (const failure of this.#failed.values()) failure.retryAt = this.#clock.now();
  }

  get areInDoubt(): boolean {
    return Boolean(this.#doubtful?.size);
  }

  /** Calls `read` for an earlier uploader's list of digests, if that is needed. */
  async inherit(read: () => Promise<string | undefined>): Promise<void> {
    if (this.#inherited || !this.areDue) return;
    const list = this.areInDoubt ? await read() : undefined;
    this.#inherited = new Set(list?.match(new RegExp(`.{${digestLength}}`, "g")));
  }

  /** Whether a segment should have the digests. A long list waits until repeating the uploads since the last one would cost more. */
  isListDue(hasList: boolean, taken: readonly ExportedDocument[] = []): boolean {
    if (this.areInDoubt || this.#digests.size + taken.length === 0) return false;
    const bytes = taken.reduce((sum, document) => sum + document.bytes.length, this.#unlistedBytes);
    return !hasList || (bytes > 0 && bytes + smallListBytes >= this.#digests.size * digestLength);
  }

  /** The digests of the backup's documents, once it has those that are taken. */
  list(taken: readonly ExportedDocument[]): string {
    const all = new Map(this.#digests);
    for (const document of taken) all.set(document.name, digestOf(document));
    return [...all.values()].join("");
  }

  /** Returns the function for each document of a base that begins now. */
  beginBase(): (document: ExportedDocument) => void {
    const digests = new Map<string, string>();
    this.#withBase = digests;
    return (document) => void digests.set(document.name, digestOf(document));
  }

  /** Call this once that base can be restored. */
  endBase(): void {
    [this.#digests, this.#withBase] = [this.#withBase ?? this.#digests, undefined];
  }

  /** Forgets all changes so far, because a base will have them. */
  skip(): void {
    this.#digests.clear();
    if (!this.areDue) return;
    this.#changed.clear();
    this.#doubtful!.clear();
  }

  /** Exports the next documents that are doubtful, or have changed before `before`. Call `settle` once their upload has ended. */
  async take(before: number, signal: AbortSignal): Promise<ExportedDocument[]> {
    const documents: ExportedDocument[] = [];
    if (!this.areDue) return documents;
    this.#takenSince = Math.min(this.waitingSince, this.#askedAt);
    this.#areTakenInDoubt = this.areInDoubt;
    const due = [...this.#changed.keys()].filter((name) => this.#changed.get(name)! < before);
    // Each kind has its own share, so that busy documents cannot hold up the comparison.
    const share = due.length > 0 && this.areInDoubt ? 0.5 : 1;
    for (const names of [due, this.#doubtful!]) {
      const endAt = this.#clock.now() + share * exportMs;
      let bytes = 0;
      for (const name of names) {
        if (bytes >= share * objectBytes || this.#clock.now() >= endAt) break;
        const since = this.#doubtful!.delete(name)
          ? Number.NEGATIVE_INFINITY
          : (this.#failed.get(name)?.since ?? this.#changed.get(name)!);
        const inherited = this.#changed.delete(name) ? undefined : this.#inherited;
        try {
          for await (const one of this.#server()!.export({ names: [name], signal, timeoutMs: 5_000 })) {
            const digest = inherited?.size ? digestOf(one) : undefined;
            if (digest && inherited?.has(digest)) this.#digests.set(name, digest);
            else {
              documents.push(one);
              bytes += one.bytes.length;
            }
          }
          if (this.#failed.delete(name)) this.#areTakenInDoubt = true;
        } catch (error) {
          signal.throwIfAborted();
          const text = `The document ${name} cannot be read: ${errorText(error)}`;
          this.#failed.set(name, { since, text, retryAt: this.#clock.now() + retryMs });
        }
      }
    }
    return documents;
  }

  settle(taken: readonly ExportedDocument[], outcome: "failed" | "stored" | "listed"): void {
    for (const document of taken)
      if (outcome === "failed") {
        this.#add(document.name, this.#takenSince);
        if (this.#areTakenInDoubt) this.#doubtful!.add(document.name);
      } else {
        const digest = digestOf(document);
        for (const digests of [this.#digests, this.#withBase]) digests?.set(document.name, digest);
        this.#unlistedBytes += document.bytes.length;
      }
    if (outcome === "listed") this.#unlistedBytes = 0;
    this.#takenSince = undefined;
  }
}
