import { closeSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";

/** Size of a slot, which holds a part of a payload. */
export const slotBytes: number = 1 << 18;
/** Slots per reading process. */
export const slotsMax = 8;

/**
 * Offset of the first slot, half a page after the start of large buffers. CPUs copy at a fifth of their speed if the target's
 * offset within its page is only a few bytes after the source's offset.
 */
const beginning = 2_048;

/**
 * Memory that one process writes and others read: an unlinked file in a file system that Linux keeps in memory. It is freed
 * when the last process has ended, even after a crash.
 */
export class SharedMemory implements Disposable {
  readonly #file: number;

  private constructor(file: number) {
    this.#file = file;
  }

  /** Returns undefined if shared memory is not available. `name` must be unused. */
  static create(name: string): SharedMemory | undefined {
    const path = `/dev/shm/${name}`;
    try {
      const file = openSync(path, "wx+", 0o600);
      unlinkSync(path);
      return new SharedMemory(file);
    } catch {
      return undefined;
    }
  }

  /** Opens the memory of another process. Returns undefined if that fails. */
  static open(path: string): SharedMemory | undefined {
    try {
      return new SharedMemory(openSync(path, "r"));
    } catch {
      return undefined;
    }
  }

  /** The path at which other processes of this user can open the memory. */
  get path(): string {
    return `/proc/${process.pid}/fd/${this.#file}`;
  }

  /** Returns `false` if the machine has too little free memory. */
  write(reader: number, slot: number, bytes: Uint8Array): boolean {
    try {
      return writeSync(this.#file, bytes, 0, bytes.length, placeOf(reader, slot)) === bytes.length;
    } catch {
      return false;
    }
  }

  read(reader: number, slot: number, into: Uint8Array): void {
    const length = readSync(this.#file, into, 0, into.length, placeOf(reader, slot));
    if (length < into.length) throw new Error(`Shared memory ends after ${length} of ${into.length} bytes.`);
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }
}

function placeOf(reader: number, slot: number): number {
  return (reader * slotsMax + slot) * slotBytes + beginning;
}
