import type { Health } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";
import { JournalCorruptError } from "@coterie/storage";

const FOLDER = "crdt-sync";
const MARKER = "incomplete";
/** Where the damaged journal is kept. */
const KEPT = `damaged/${FOLDER}/journal`;

/**
 * Remembers, also across restarts, that the journal has lost changes. Any document may lack changes then, until the server has
 * compared its documents with those of a peer.
 */
export class JournalLoss {
  /** The error with which the server refuses documents. Undefined if nothing is missing. */
  error: JournalCorruptError | undefined;
  readonly #disk: Disk;
  readonly #health: Health | undefined;
  readonly #ended = Promise.withResolvers<void>();
  #endProblem: (() => void) | undefined;

  private constructor(disk: Disk, health: Health | undefined) {
    this.#disk = disk;
    this.#health = health;
  }

  static async open(disk: Disk, health: Health | undefined): Promise<JournalLoss> {
    const loss = new JournalLoss(disk, health);
    if ((await disk.list(FOLDER)).includes(MARKER)) loss.#refuse(KEPT, 0);
    return loss;
  }

  /** Resolves when the loss has ended, or the server stops. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  async begin({
    file = KEPT,
    offset = 0,
  }: Error & Partial<Pick<JournalCorruptError, "file" | "offset">>): Promise<void> {
    await (await this.#disk.open(`${FOLDER}/${MARKER}`, { create: true })).close();
    await this.#disk.syncFolder(FOLDER);
    this.#refuse(file, offset);
  }

  /** Marks the node as not ready while changes are missing. */
  report(): void {
    if (this.error) this.#endProblem = this.#health?.impair(this.error.message);
  }

  /** Called when this server has stored all changes of a peer. */
  async end(peer: string): Promise<void> {
    if (this.error === undefined) return;
    this.error = undefined;
    this.close();
    this.#health?.repaired(`The journal ${FOLDER}/journal was repaired with the changes of ${peer}.`);
    await this.#disk.remove(`${FOLDER}/${MARKER}`);
    await this.#disk.syncFolder(FOLDER);
  }

  close(): void {
    this.#endProblem?.();
    this.#ended.resolve();
  }

  #refuse(file: string, offset: number): void {
    this.error = new JournalCorruptError(
      file,
      offset,
      `changes may be missing, so the server refuses all documents until it has reached a peer. To go on without these changes, remove the file ${FOLDER}/${MARKER} and restart the server.`,
    );
  }
}
