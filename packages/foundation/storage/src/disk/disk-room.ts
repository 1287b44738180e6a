import type { Cancel, Clock, Disk } from "@coterie/ports";
import { isDiskFull } from "../errors.ts";

/** The part of a host that `diskRoomOf` needs. */
export interface RoomHost {
  readonly id?: string | undefined;
  readonly clock?: Clock | undefined;
  readonly health?: { impair(text: string): Cancel } | undefined;
}

const retryMs = 500;
const rooms: WeakMap<object, DiskRoom> = new WeakMap();

/** The `DiskRoom` that all parts of a node share. A host without `health` has none, because it would wait silently. */
export function diskRoomOf({ id = "", clock, health }: RoomHost): DiskRoom | undefined {
  if (health === undefined || clock === undefined) return undefined;
  const report = ({ message }: Error): Cancel =>
    health.impair(`The disk of node ${id} is full. The node catches up once there is room: ${message}`);
  if (!rooms.has(health)) rooms.set(health, new DiskRoom(clock, report));
  return rooms.get(health);
}

/** Connects the parts of a node that lack disk space with those that can free some, and reports one problem for all of them. */
export class DiskRoom implements Disposable {
  readonly #clock: Clock;
  readonly #report: (error: Error) => Cancel;
  readonly #listeners: Set<() => void> = new Set();
  readonly #lacks: Set<object> = new Set();
  /** Each of these ends the pause of a `retry`. */
  readonly #pauses: Set<() => void> = new Set();
  readonly #impatient: Set<() => void> = new Set();
  #endProblem: Cancel | undefined;
  #isClosed = false;

  constructor(clock: Clock, report: (error: Error) => Cancel) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Whether a part of the node cannot go on. */
  get isFull(): boolean {
    return this.#lacks.size > 0;
  }

  /** Calls `listener` whenever the node should free what it can. */
  onShortage(listener: () => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  makeRoom(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Reports the problem until the returned function is called. */
  lack(error: Error): Cancel {
    const lack = {};
    this.#lacks.add(lack);
    this.#endProblem ??= this.#report(error);
    this.makeRoom();
    return () => {
      this.#lacks.delete(lack);
      if (this.isFull) return;
      this.#endProblem?.();
      this.#endProblem = undefined;
    };
  }

  /** Repeats `work` while it finds the disk full, until the signal aborts. `work` must write all data again that it syncs. */
  async retry<Result>(work: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    const hasEnded = (): boolean => signal.aborted || this.#isClosed;
    let endLack: Cancel | undefined;
    try {
      for (;;)
        try {
          return await work();
        } catch (error) {
          if (!isDiskFull(error) || hasEnded()) throw error;
          endLack ??= this.lack(error as Error);
          await this.#pause(signal);
          if (hasEnded()) throw error;
        }
    } finally {
      endLack?.();
    }
  }

  /** A disk whose writes wait for room, for small files that a node cannot do without. Await each write before the next call. */
  patient(disk: Disk, signal: AbortSignal): Disk {
    return {
      open: async (path, options) => {
        const file = await this.retry(() => disk.open(path, options), signal);
        return {
          path,
          write: (position, chunks) => this.retry(() => file.write(position, chunks), signal),
          read: (...range) => file.read(...range),
          size: () => file.size(),
          truncate: (length) => file.truncate(length),
          sync: () => file.sync(),
          close: () => file.close(),
          [Symbol.asyncDispose]: () => file.close(),
        };
      },
      list: (folder) => disk.list(folder),
      createFolder: (folder) => disk.createFolder(folder),
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      syncFolder: (folder) => disk.syncFolder(folder),
    };
  }

  #pause(signal: AbortSignal): Promise<void> {
    for (const giveUp of this.#impatient) giveUp();
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener("abort", end);
        this.#pauses.delete(end);
        resolve();
      };
      const cancel = this.#clock.wake(this.#clock.now() + retryMs, end);
      signal.addEventListener("abort", end);
      this.#pauses.add(end);
    });
  }

  /** Waits for `writing`, but only until a `retry` fails again. A part that closes must not wait for room. */
  async unlessStuck(writing: Promise<unknown> | null): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#impatient.add(resolve);
    await Promise.race([writing, promise]).finally(() => this.#impatient.delete(resolve));
  }

  /** Ends all retries. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const end of this.#pauses) end();
  }
}
