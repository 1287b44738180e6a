import type { Disk } from "@coterie/ports";
import type { Position } from "../core/log.ts";

// A member receives the log while it waits for a copy in place of a refused state. Indexes and terms repeat between histories,
// so the log may then seem to match that state. The name of an empty file records the refusal for the next start.

const prefix = "refused-state-";

/** The refusals of a state on disk that are recorded in a group's folder. */
export class RefusedState {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #names: Set<string>;

  private constructor(disk: Disk, folder: string, names: readonly string[]) {
    this.#disk = disk;
    this.#folder = folder;
    this.#names = new Set(names);
  }

  /** Changes nothing on the disk. */
  static async read(disk: Disk, folder: string): Promise<RefusedState> {
    const names = (await disk.list(folder)).filter((name) => name.startsWith(prefix));
    return new RefusedState(disk, folder, names);
  }

  /** The path of the file that refuses this state, if there is one. `marked`: the index of the journal's mark. */
  find(state: Position, marked: number): string | undefined {
    const name = nameOf(state, marked);
    return this.#names.has(name) ? `${this.#folder}/${name}` : undefined;
  }

  /** Resolves once the refusal is durable. */
  async record(state: Position, marked: number): Promise<void> {
    const name = nameOf(state, marked);
    this.#names.add(name);
    await this.#disk.createFolder(this.#folder);
    await (await this.#disk.open(`${this.#folder}/${name}`, { create: true }))[Symbol.asyncDispose]();
    await this.#disk.syncFolder(this.#folder);
  }

  /** Called when a good state is durable, or the group is destroyed. */
  async remove(): Promise<void> {
    if (this.#names.size === 0) return;
    for (const name of this.#names) await this.#disk.remove(`${this.#folder}/${name}`);
    this.#names.clear();
    await this.#disk.syncFolder(this.#folder);
  }
}

/** Only a good state is marked, so a later mark cancels the refusal, even under a release that leaves the file. */
function nameOf({ index, term }: Position, marked: number): string {
  return `${prefix}${index}-${term}-${marked}`;
}
