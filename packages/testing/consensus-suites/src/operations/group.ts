// The judge of one group. It knows which folders the operator has replaced, and derives from that what the group must do.

import type { FirstMembers, LeaderInspection, Member, Members } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ConsensusGroupsHandle } from "@coterie/replication/internal";
import type { Invariant, Stage, World } from "@coterie/simulation";
import { leaderInvariants } from "../invariants.ts";
import { lists, mayCommit, mayElect } from "../quorums.ts";
import type { Inspectable } from "../watch.ts";
import { KnownRows } from "./rows.ts";

/** The options with which the founders open the group, at every start. */
export interface Founding extends FirstMembers {
  readonly needsAllFounders?: boolean;
}

/** The last known content of a folder. */
export interface Content extends Pick<LeaderInspection, "members" | "stableIndex" | "commitIndex"> {
  /** The name of its history. */
  readonly history: string | undefined;
  readonly last: { readonly index: number; readonly term: number };
  /** Whether the group has had another member, as far as this folder durably knows. */
  readonly hasHadOthers: boolean;
}

export interface Running {
  readonly host: Host;
  /** With the setting `sharesHost`. */
  readonly groups: ConsensusGroupsHandle | undefined;
}

/** A backup of a host's folder. */
export interface Copy {
  readonly id: NodeId;
  readonly disk: ReturnType<World<unknown>["backUp"]>;
  readonly folders: ReadonlyMap<Group, Folder>;
}

/** One node's data of one group. Emptying, restoring or adopting it replaces this object. */
export interface Folder {
  options: Founding;
  content?: Content | undefined;
  isCopy?: boolean;
  /** The history that it has belonged to first. */
  origin?: string | undefined;
  identity?: LeaderInspection["folder"];
  /** Set while the program does not open the group on this node. */
  isClosed?: boolean;
  /** Runs before the member is opened, until it has succeeded once. */
  prepare?: ((node: Running) => Promise<unknown>) | undefined;
  /** For a stray or abandoned node: the rows that its answers must fit. */
  apart?: KnownRows;
  /** Whether its member has stopped with an error that tells the operator to empty it. */
  hasStopped?: boolean;
}

/** The time from a founding, an adoption or a recovery until the next one. It must have one history. */
export class Era {
  rows: KnownRows;
  /** The history in which the first entry was committed. */
  history: string | undefined;
  /** The latest committed configuration. */
  members: Members | undefined;
  /** The highest term of a leader, here or in the era whose log this one continues. */
  term: number;
  /** Whether the group must begin by itself. */
  mustBegin = true;
  /** The adopted or recovered folders that must get into the new history. */
  heirs: readonly Folder[] = [];
  /** The nodes that the operator has removed and not added since, with an index at which that was done. */
  readonly removed: Map<NodeId, number> = new Map();

  constructor(rows = new KnownRows(), term = 0) {
    this.rows = rows;
    this.term = term;
  }

  /** The term that an adoption of a folder in `term` must exceed. A folder from before this era's skipped terms cannot know them. */
  floorFor(term: number): number {
    return this.term - term < 2 ** 13 ? this.term : 0;
  }
}

export const hasEntries = ({ content }: Folder): boolean => (content?.stableIndex ?? 0) > 0;

export const isWitness = ({ options }: Folder, id: NodeId): boolean => options.witness === id;

/** Positive if the first log is later. */
export const compareLogs = ({ last: one }: Content, { last: other }: Content): number =>
  one.term - other.term || one.index - other.index;

export class Group {
  readonly name: string;
  founding: Founding;
  readonly folders: Map<NodeId, Folder> = new Map();
  era: Era = new Era();
  /** Whether a founders' record may begin the group. Otherwise all voters must. */
  readonly #mayHaveRecord: boolean;
  readonly #stage: Stage<Running>;
  readonly #invariants: readonly Invariant<Inspectable>[];
  readonly #histories: Set<string> = new Set();
  /** Which charters the nodes have stored. */
  readonly #charters: Set<string> = new Set();
  /** The histories that are older than this era, and the eras that had them. */
  readonly #earlier: Map<string, Era | undefined> = new Map();
  /** A recovery keeps the id of a history, but continues above these terms. */
  readonly #recoveries: number[] = [];
  /** The members that report a lost vote. */
  readonly #waiting: WeakSet<Inspectable> = new WeakSet();
  #eras = 0;
  #seen = { folder: {}, history: "" };

  constructor(stage: Stage<Running>, name: string, founding: Founding, mayHaveRecord: boolean) {
    this.#stage = stage;
    this.name = name;
    this.founding = founding;
    this.#mayHaveRecord = mayHaveRecord;
    this.#invariants = leaderInvariants(() => this.#seen);
    for (const id of stage.world.ids) this.folders.set(id, { options: this.optionsOf(id) });
  }

  folder(id: NodeId): Folder {
    return this.folders.get(id)!;
  }

  where(fits: (folder: Folder, id: NodeId) => boolean | undefined): NodeId[] {
    return [...this.folders].filter(([id, folder]) => fits(folder, id)).map(([id]) => id);
  }

  optionsOf(id: NodeId): Founding {
    if (this.founding.voters.includes(id)) return this.founding;
    return { voters: [], ...(this.era.members?.isWitness(id) && { witness: id }) };
  }

  begin(era: Era): void {
    for (const history of this.#histories) this.#earlier.set(history, this.eraOf(history));
    this.era = era;
    this.#eras++;
  }

  eraOf(history: string | undefined): Era | undefined {
    return history === this.era.history ? this.era : this.#earlier.get(history!);
  }

  /** Called before a recovery from a member in this term. */
  noteRecovery(term: number): void {
    this.#recoveries.push(term + 2 ** 19);
  }

  isForeign(history: string | undefined): boolean {
    return history !== undefined && history !== this.era.history && this.#earlier.has(history);
  }

  /** Checks a member after one of its events. */
  observe(id: NodeId, member: Inspectable, folder: Folder): void {
    if (folder.apart) return;
    const is = member.inspect();
    const { charterId, historyId = charterId, term, members, stableIndex, commitIndex, log } = is;
    const recoveries = this.#recoveries.filter((floor) => term > floor).length;
    const history = historyId === undefined ? undefined : `${historyId}/${recoveries}`;
    const isShared = members.all.some((other) => other !== id) && members.index <= stableIndex;
    const hasHadOthers = folder.content?.hasHadOthers || isShared;
    if (history !== folder.content?.history)
      this.#stage.world.trace?.add({ what: "note", node: id, text: `${this.name} is in history ${history}` });
    folder.content = { history, members, stableIndex, commitIndex, last: log.last, hasHadOthers };
    folder.identity = is.folder;
    if (stableIndex > 0) folder.origin ??= history;
    this.#seen = { folder, history: history ?? `unnamed ${this.#eras}` };
    for (const { name, check } of this.#invariants) this.#require(`invariant ${name}`, check(member, id));
    if (is.folder.isOriginal && folder.isCopy)
      this.#require("original", `${id} takes a copy for an original`);
    if (charterId !== undefined) this.#charters.add(`${charterId}/${id}`);
    if (history === undefined) return;
    this.#histories.add(history);
    if (is.role === "leader" && log.term(commitIndex) === term) this.#observeLeader(is, history);
    if (history !== this.era.history || folder !== this.folder(id)) return;
    if (members.index <= commitIndex) this.#observeCommitted(members);
    const hasWaited = this.#waiting.delete(member);
    if (is.lostDiskSeenBy.length > 0) this.#waiting.add(member);
    else if (hasWaited && this.lacksVote(id))
      this.#require("ready too soon", `${id} no longer reports its lost vote`);
  }

  /** Whether a node is a voter, but the vote of its folder is not committed. */
  lacksVote(id: NodeId): boolean {
    const { members } = this.era;
    const { identity } = this.folder(id);
    const voters = [...(members?.configuration.voters ?? []), ...(members?.configuration.outgoing ?? [])];
    return voters.some((voter) => voter.id === id && !(identity && lists(voter, identity)));
  }

  #observeCommitted(members: Members): void {
    const { era } = this;
    if (members.index <= (era.members?.index ?? -1)) return;
    era.members = members;
    const returned = members.all.find((other) => members.index > (era.removed.get(other) ?? members.index));
    this.#require(
      "removed",
      returned && `${returned} was removed, but is a member again at ${members.index}`,
    );
  }

  /** `is` leads, and has committed an entry of its term. */
  #observeLeader({ id, term, members, historyId }: LeaderInspection, history: string): void {
    const { era } = this;
    if (era.history === undefined) {
      era.history = history;
      if (term <= era.term)
        this.#require(
          "terms",
          `${id} leads a new history in term ${term}, but the old one reached ${era.term}`,
        );
      const isUnanimous = !this.#mayHaveRecord && this.founding.needsAllFounders !== false;
      const missing = members.voters.filter((voter) => !this.#charters.has(`${historyId}/${voter}`));
      if (isUnanimous && missing.length > 0 && !members.configuration.firstMembers?.includes("recovered"))
        this.#require("seal", `${id} commits before ${missing.join(", ")} have stored the beginning`);
    }
    if (era.history !== history) this.#require("second history", `${id} commits in a second history`);
    era.term = Math.max(era.term, term);
  }

  #require(kind: string, wrong: string | undefined): void {
    if (wrong !== undefined) this.#stage.violate(kind, `group ${this.name}: ${wrong}`);
  }

  /** Whether a member may stop with this error. The operator must then empty its folder. */
  mayStop(id: NodeId, folder: Folder, { name }: Error): boolean {
    // A witness and a full member cannot use each other's log.
    if (name === "GroupStateError") return this.hasOtherRole(id, folder);
    if (name !== "FirstMembersError" && name !== "DivergedError") return false;
    return folder.apart !== undefined || (this.isForeign(folder.origin) && !this.era.heirs.includes(folder));
  }

  hasOtherRole(id: NodeId, folder: Folder): boolean {
    const { members } = this.era;
    return members?.all.includes(id) === true && members.isWitness(id) !== isWitness(folder, id);
  }

  /** Whether the group must make progress without an operator, even after the folders of `lost` are gone. */
  mustWork(lost: readonly NodeId[] = []): boolean {
    const { history, members, mustBegin, heirs } = this.era;
    const folders = [...this.folders].filter(([, folder]) => !folder.apart);
    if (members === undefined) {
      // A late message of an earlier history may have filled an empty folder.
      const isFilled = folders.some(
        ([, one]) => hasEntries(one) && this.isForeign(one.origin) && !heirs.includes(one),
      );
      // Such a message also tells a founder that it is not the original.
      const isWarned =
        heirs.length === 0 &&
        folders.some(
          ([, { options, identity }]) =>
            options.needsAllFounders === false && options.voters.length > 0 && identity?.isOriginal === false,
        );
      return mustBegin && lost.length === 0 && !isFilled && !(isWarned && this.#eras > 0);
    }
    const later = folders.flatMap(([, { content }]) =>
      content?.history === history && content!.members.index > members.index ? content!.members : [],
    );
    return [members, ...later].every((each) => this.#hasQuorum(each, lost));
  }

  #hasQuorum({ configuration }: Members, lost: readonly NodeId[]): boolean {
    const voters = [...configuration.voters, ...configuration.outgoing];
    const isKept = (voter: Member): boolean => {
      const { identity, apart } = this.folder(voter.id);
      // A founder that has not started yet has not lost anything.
      if (identity === undefined)
        return voter.mark === undefined && this.folder(voter.id).options === this.founding;
      return !lost.includes(voter.id) && !apart && lists(voter, identity);
    };
    const full = voters.filter((voter) => !voter.witness && isKept(voter));
    // If only the witness has an entry of a lost folder, no member has its command.
    const isAhead = ({ id }: Member): boolean =>
      !voters.every(isKept) &&
      full.every((voter) => {
        const [own, other] = [this.folder(id).content, this.folder(voter.id).content];
        return own !== undefined && (other === undefined || compareLogs(own, other) > 0);
      });
    const counts = (voter: Member): boolean => isKept(voter) && !(voter.witness && isAhead(voter));
    return mayElect(configuration, counts) && mayCommit(configuration, counts);
  }
}
