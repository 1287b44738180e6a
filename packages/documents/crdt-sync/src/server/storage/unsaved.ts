import { Reader, Writer } from "@coterie/crdt";
import { oldestKey } from "@coterie/node-kit";

/** Consecutive updates of one document. They share a buffer, because an array for each update takes ten times the memory. */
interface Run {
  readonly name: string;
  /** The position of the first update in the journal. */
  readonly position: number;
  updates: Writer | undefined;
  bytes: number;
  /** Whether a save has begun that includes these updates. */
  isSealed: boolean;
}

/** The updates in the journal that no saved document contains. */
export class Unsaved {
  /** Ordered by position. */
  readonly #runs = new Set<Run>();
  readonly #byName = new Map<string, Run[]>();

  get names(): readonly string[] {
    return [...this.#byName.keys()];
  }

  get oldest(): { readonly name: string; readonly position: number } | undefined {
    return oldestKey(this.#runs);
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  bytes(name: string): number {
    return this.#byName.get(name)?.reduce((sum, { bytes }) => sum + bytes, 0) ?? 0;
  }

  add(name: string, position: number, update: Uint8Array): void {
    const runs = this.#byName.get(name) ?? [];
    let run = runs.at(-1);
    if (run === undefined || run.isSealed) {
      run = { name, position, updates: undefined, bytes: 0, isSealed: false };
      this.#runs.add(run);
      this.#byName.set(name, [...runs, run]);
    }
    run.updates ??= new Writer(update.length + 64);
    run.updates.block(update);
    run.bytes += update.length;
  }

  updates(name: string): Uint8Array[] {
    const found: Uint8Array[] = [];
    for (const { updates } of this.#byName.get(name) ?? [])
      for (const reader = new Reader(updates?.bytes() ?? new Uint8Array()); reader.left > 0;)
        found.push(reader.block());
    return found;
  }

  /**
   * Called when a save begins. The returned function forgets the updates so far. With `keepsPlace`, the journal keeps the last
   * of them, so that the document counts as changed after a restart.
   */
  seal(name: string): (keepsPlace: boolean) => void {
    const sealed = this.#byName.get(name) ?? [];
    for (const run of sealed) run.isSealed = true;
    return (keepsPlace) => {
      const kept = keepsPlace ? sealed.at(-1) : undefined;
      if (kept !== undefined) Object.assign(kept, { updates: undefined, bytes: 0 });
      for (const run of sealed) if (run !== kept) this.#runs.delete(run);
      const left = this.#byName.get(name)?.filter((run) => this.#runs.has(run)) ?? [];
      if (left.length === 0) this.#byName.delete(name);
      else this.#byName.set(name, left);
    };
  }
}
