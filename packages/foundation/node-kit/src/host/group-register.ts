import type { NodeId } from "@coterie/ports";

/**
 * What a host's folder knows about its groups, apart from their data: their names, and the founders' records. It answers for the
 * host when another one is about to begin a group, also while no group is open.
 *
 * A name is the group's folder on the disk, such as `raft/sum`, or `raft-groups/sum` for a group in a shared journal.
 */
export interface GroupRegister {
  /**
   * Resolves once the name is durable. Call it before the group sends anything. Calls that are made together share their writes.
   * Throws the disk's errors.
   */
  enter(name: string, group: EnteringGroup): Promise<Registration>;
  /**
   * What `enter` would give now. A group that stores this first keeps the host's mark, also if it crashes after `enter`. Throws the
   * disk's errors.
   */
  offer(name: string, voters: readonly NodeId[]): Promise<Pick<Registration, "mark" | "recorded">>;
  /** Names all groups that the shared journal in this folder has, because some may be older than the register. */
  list(folder: string, groups: readonly string[]): Promise<void>;
  /** Called once a group's data is destroyed. The host no longer objects to that group, but keeps its name and the id of its history. */
  release(name: string): Promise<void>;
  /** Call this before deleting the data of a closed group whose leader may fill it again. Throws the disk's errors. */
  forgetHistory?(name: string): Promise<void>;
  /**
   * The groups in this folder of the disk of which this host is a member, and with which it has yet to catch up. Undefined
   * instead of empty while another host has yet to name its groups.
   */
  missing?(folder: string): readonly string[] | undefined;
}

/** What a host remembers about a group while that is closed, and after it was destroyed. */
export interface GroupHistory {
  /** Undefined if it is not known. */
  readonly id?: number | undefined;
  readonly members: readonly NodeId[];
  /** The index of the last change of members. */
  readonly membersIndex: number;
  /** The term of the last recovery, or 0. */
  readonly recoveredIn: number;
  /** Whether an entry is known to be committed. A founding that has failed leaves nothing to inherit. */
  readonly hasBegun: boolean;
}

/** How far a folder has got in a history: it has promised to begin it, has entries, or has caught up and has its vote. */
export type HistoryStage = "promised" | "entered" | "current";

export interface EnteringGroup {
  /** The founders and members, as far as the group knows them. */
  readonly ids: readonly NodeId[];
  /** The voters with which the group would begin. */
  readonly voters: readonly NodeId[];
  /** Whether the group has entries here. Without any, the host does not object while the group is open. */
  readonly hasHistory: () => boolean;
}

/** An open group's entry in the register. Disposing of it ends its questions, except those for the first record of a group that has begun. */
export interface Registration extends Disposable {
  /** The mark of the host's folder, if the name was new to that folder. */
  readonly mark: number | undefined;
  /** The voters' marks, if `mark` is set, and a founders' record has that mark, lists all voters, and lacks the name. */
  readonly recorded: ReadonlyMap<NodeId, number> | undefined;
  /** Whether another record has listed a later folder in the place of this mark. Such a folder must not begin a group by a record. */
  readonly isReplaced?: (mark: number) => boolean;
  /** The hosts that `askPeers` waits for: those that have not answered, and those that have this group. */
  readonly awaited: { readonly silent: readonly NodeId[]; readonly objecting: readonly NodeId[] };
  /** The history of this name that the folder has destroyed, unless it has had entries since. */
  readonly destroyed?: GroupHistory | undefined;
  /** The history of this name that other folders have listed this host in, until this folder has caught up. */
  readonly inherited?: GroupHistory | undefined;
  /** Call this whenever either has changed. In the stage `current`, the members must be committed. */
  noteHistory?(history: GroupHistory, stage: HistoryStage): void;
  /** Adds to the group's `ids`. */
  noteMembers(ids: readonly NodeId[]): void;
  /**
   * Asks all peers that are not among `voters` again, until none has a group of this name with this host among its `ids`. Calls
   * `done` once that holds and a founders' record lists the voters. A further call replaces this one.
   */
  askPeers(voters: readonly NodeId[], done: () => void): void;
  /** Ends the questions of `askPeers`. */
  stopAsking?(): void;
  /** Writes a founders' record in the background, unless one lists these voters and this folder's mark. */
  keepRecord(voters: readonly NodeId[], how: { readonly asksPeers: boolean }): void;
}
