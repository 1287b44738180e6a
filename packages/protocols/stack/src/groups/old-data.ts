import { destroyLog } from "@coterie/log-engine/internal";
import { bytesCodec, errorText } from "@coterie/node-kit";
import type { Link } from "../link.ts";
import type { Founding } from "./founding.ts";

/** Where the protocols keep a group's data, under its name. Its channel has the same path. */
const protocolFolders: readonly string[] = ["raft", "paxos", "zab", "synod"];

/** Deletes the data of dropped groups. It does not open them, because the release lacks their state machines. */
export class OldData {
  readonly #link: Link;
  readonly #founding: Founding;
  #last: Promise<unknown> = Promise.resolve();

  constructor(link: Link, founding: Founding) {
    this.#link = link;
    this.#founding = founding;
  }

  /** Resolves once the deletions so far have ended. */
  get ended(): Promise<unknown> {
    return this.#last;
  }

  /** Deletes what it can reach without the group's part. The next start repeats a deletion that has failed. */
  async delete(name: string): Promise<void> {
    if (this.#link.closed.aborted) return;
    await this.#delete(name, undefined).catch((error: unknown) =>
      this.#link.host.warn(
        `The data of the dropped group "${name}" stays until the next start: ${errorText(error)}`,
      ),
    );
  }

  /**
   * Must resolve before a name is used again, or a later start would delete the new group's data. A group in a shared journal has
   * no folder, so `destroy` has to open and destroy it.
   */
  beforeUse(name: string, destroy: () => Promise<void> = async () => {}): Promise<void> {
    return this.#delete(name, destroy);
  }

  #delete(name: string, destroy: (() => Promise<void>) | undefined): Promise<void> {
    const deleted = this.#last.then(async () => {
      if (!this.#founding.standingOf(name).hasOldData) return;
      if (!(await this.#deleteFolders(name))) {
        if (destroy === undefined) return;
        await destroy();
      }
      await this.#founding.update(name, { hasOldData: false });
    });
    this.#last = deleted.catch(() => {});
    return deleted;
  }

  /** Returns whether the group had a folder. */
  async #deleteFolders(name: string): Promise<boolean> {
    const { disk, transport, register, epoch } = this.#link.host;
    let hasFound = false;
    for (const folder of protocolFolders) {
      if (!(await disk.list(folder)).includes(name)) continue;
      const path = `${folder}/${name}`;
      // This throws while a member is open, and keeps one from opening.
      using _channel = transport.open(path, bytesCodec);
      if (folder === "synod") await disk.remove(path).then(() => disk.syncFolder(folder));
      else await destroyLog(disk, path, epoch);
      await register?.release(path);
      hasFound = true;
    }
    return hasFound;
  }
}
