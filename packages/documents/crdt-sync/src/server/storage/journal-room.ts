import { DiskFullError, type DiskRoom, diskRoomOf, type RoomHost } from "@coterie/storage";

const full = (): Error => new DiskFullError("The disk has no room for the documents.");

/**
 * Lets the journals of a server wait for room, which on a copy-on-write file system any write may need. Their callers do not wait:
 * clients must learn of the problem, and the server must be able to close.
 */
export class JournalRoom implements Disposable {
  /** Separate from the node's room, so that another part's wait does not fail a write. */
  readonly room: DiskRoom | undefined;

  constructor(host: RoomHost) {
    const node = diskRoomOf(host);
    this.room = node && diskRoomOf({ clock: host.clock, health: { impair: () => node.lack(full()) } });
  }

  /** Throws `DiskFullError` while a journal waits for room. */
  demand(): void {
    if (this.room?.isFull) throw full();
  }

  /** Rejects with `DiskFullError` if a journal must wait for room first. The write then goes on, and may still succeed. */
  async unlessFull(writing: Promise<unknown>): Promise<void> {
    let isWritten = false;
    const written = writing.then(() => {
      isWritten = true;
    });
    await (this.room?.unlessStuck(written) ?? written);
    if (!isWritten) throw full();
  }

  [Symbol.dispose](): void {
    this.room?.[Symbol.dispose]();
  }
}
