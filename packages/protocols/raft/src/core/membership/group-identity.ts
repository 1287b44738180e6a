import { type Entry, EntryKind, Members } from "@coterie/log-engine";
import { FirstEntry, groupIdIn } from "@coterie/log-engine/internal";
import { HardState } from "../../gen/leader.ts";
import { withoutRecovery } from "../fingerprint.ts";

// An index and a term identify an entry only within one history. Founders that have lost their disks begin a second history with
// the same indexes and terms. So each history has a random id, which all messages carry, and members ignore other histories.
//
// A single founder adds the id to the list of first members.
// Several founders must agree on the id, so their first leader writes it into the first entry.

/** The id of all groups whose stored logs name none. */
const earlierId = 1;

/** The members as a node sees them while it waits to be added. */
export const noMembers: Members = new Members(0, { voters: [], outgoing: [], learners: [] });

/** What a member knows about the history that its log belongs to. */
export class GroupIdentity {
  /** The id from the first entry or from a leader. Old hard states lack it, so a missing id proves nothing. */
  learned: number | undefined;
  /** Whether this member has joined a group that existed already. Its own list of first voters then means nothing. */
  hasJoined: boolean;
  /** Until this time, a single founder listens for an earlier group of its own. */
  listensUntil: number;
  #listed: { readonly members: Members; readonly id: number | undefined } | undefined;

  constructor(state: Uint8Array | null, listensUntil: number) {
    const { groupId, joined = false } = HardState.decode(state ?? new Uint8Array());
    this.learned = groupId;
    this.hasJoined = joined;
    this.listensUntil = listensUntil;
  }

  /** The id of a group that has a single founder. */
  listedIn(members: Members): number | undefined {
    if (this.#listed?.members !== members) {
      const first = withoutRecovery(members.configuration.firstMembers);
      const isSingle = first !== undefined && !first.includes(", ");
      this.#listed = { members, id: isSingle ? (groupIdIn(first) ?? earlierId) : undefined };
    }
    return this.#listed.id;
  }

  /** Called with the first entry, once it is committed. Returns whether the hard state has changed. */
  committed({ kind, data }: Entry, members: Members): boolean {
    const hasSeveralFounders = members.configuration.firstMembers?.includes(", ") === true;
    if (this.learned !== undefined || kind !== EntryKind.NOOP || !hasSeveralFounders) return false;
    this.learned = FirstEntry.decode(data).groupId ?? earlierId;
    return true;
  }

  get written(): Pick<HardState, "groupId" | "joined"> {
    return { groupId: this.learned, joined: this.hasJoined || undefined };
  }
}
