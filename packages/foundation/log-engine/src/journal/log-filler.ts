import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { openJournal } from "@coterie/storage";
import { bootstrap } from "../core/bootstrap.ts";
import { logStart, type Position, positionOf } from "../core/log.ts";
import { type Entry, EntryKind } from "../gen/log.ts";
import type { GroupMember } from "../groups/groups.ts";
import type { Protocol } from "../protocol.ts";
import { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import { GroupJournal } from "./group-journal.ts";

/**
 * Writes another group's committed entries into the log of a new group, whose only voter is this host. The log continues the
 * group's snapshot, if it has one. When the group is opened, it commits and applies the entries.
 */
export class LogFiller implements GroupMember {
  readonly #id: NodeId;
  readonly #journal: GroupJournal;
  #last: Position;

  private constructor(id: NodeId, journal: GroupJournal, last: Position) {
    this.#id = id;
    this.#journal = journal;
    this.#last = last;
  }

  /** With `durable`, the log continues a state on disk that is durable up to there. Throws the disk's errors. */
  static async open(
    host: Host,
    protocol: Protocol,
    options: { readonly group: string; readonly segmentBytes: number; readonly commandBytesMax: number },
    open: typeof openJournal,
    durable?: Position & { readonly version: number },
  ): Promise<LogFiller> {
    const { group, ...sizes } = options;
    const { latest } = await GroupSnapshots.open(host, protocol, group, false);
    const first = bootstrap(host.id, { group, voters: [host.id] });
    const { journal } = await GroupJournal.open(host, protocol, first, sizes, open);
    const start = positionOf(durable ?? latest?.meta ?? logStart);
    if (durable)
      await journal.mark({ ...durable, configuration: first.configuration, configurationIndex: 0 });
    if (durable ?? latest) await journal.persist([{ record: { $case: "installed", value: start } }]);
    return new LogFiller(host.id, journal, start);
  }

  get lastIndex(): number {
    return this.#last.index;
  }

  /** Appends the entries that follow `lastIndex`, and resolves once they are durable. */
  async append(entries: readonly Entry[]): Promise<void> {
    if (entries.length === 0) return;
    this.#last = positionOf(entries.at(-1)!);
    // The members of the other group mean nothing here.
    const own = entries.map((entry) =>
      entry.kind === EntryKind.COMMAND ? entry : { ...entry, kind: EntryKind.NOOP, data: new Uint8Array() },
    );
    await this.#journal.persist([{ entries: own }]);
  }

  inspect(): { readonly id: NodeId; readonly leader: null } {
    return { id: this.#id, leader: null };
  }

  onPeers(): void {}

  peerChanged(): void {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.#journal.close();
  }
}
