import type { NodeId } from "@coterie/ports";
import type { Effect } from "../core.ts";
import type { EnteringGroup, GroupHistory, HistoryStage, Registration } from "../host/group-register.ts";
import type { Random } from "../random.ts";
import { Inheritance } from "./inheritance.ts";
import type { Answer, Question, RegisterMessage } from "./messages.ts";
import { type Inquiry, Objections } from "./objections.ts";
import { Questions } from "./questions.ts";
import { type Need, Recorder } from "./recorder.ts";
import { type Change, folderOf, hashOf, type Stored } from "./stored.ts";

const namesPerPage = 4_096;
/** A group that has had more members than this counts as one with unknown members. */
const idsMax = 1_024;
/** A removed host may still run, so it gets this long to answer. */
const removedPeerMs = 3_000;
/** A program gets this long to open the groups that its folder has inherited, before its operator is warned. */
const openingMs = 10_000;

export interface RegisterCoreParts {
  readonly id: NodeId;
  readonly epoch: number;
  readonly random: Random;
  readonly stored: Stored;
  readonly peers: () => readonly NodeId[];
  /** With more destroyed names, the register forgets them and draws a new mark. */
  readonly destroyedMax: number;
  /** Called with the closed groups that this folder has yet to catch up with. */
  readonly onMissing: (names: readonly string[]) => void;
  readonly warn: (text: string) => void;
}

export interface Call {
  readonly type: "call";
  readonly act: () => void;
}

/** An open group. */
export interface Entry extends Pick<Registration, "mark" | "recorded"> {
  readonly name: string;
  readonly hasHistory: () => boolean;
  kept?: Need | undefined;
  asking?: { readonly inquiry: Inquiry; readonly need: Need } | undefined;
}

type RegisterEffect = Effect<RegisterMessage, Change, Call>;

/** The register without I/O. Its messages and calls wait until all earlier changes are durable. */
export class RegisterCore {
  readonly #parts: RegisterCoreParts;
  readonly #stored: Stored;
  readonly #questions: Questions;
  readonly #objections: Objections;
  readonly #recorder: Recorder;
  readonly #inheritance: Inheritance;
  /** The hosts from which this folder inherits, apart from the peers. Undefined until the host has a log. */
  #members: Set<NodeId> | undefined;
  /** The removed peers that do not answer, and whose groups this folder knows. */
  readonly #gone: Set<NodeId> = new Set();
  #hasSharedJournal = false;
  #mayMissGroups = true;
  /** Whether this process has found the folder empty or copied. */
  #isNew = false;
  #warnAt = Number.POSITIVE_INFINITY;
  readonly #entries: Map<string, Entry> = new Map();
  /** The number of groups that wait in `askPeers`. */
  #asking = 0;
  #peers = "";
  #changes: Change[] = [];
  #effects: RegisterEffect[] = [];

  constructor(parts: RegisterCoreParts) {
    const { id, stored, peers, random } = parts;
    this.#parts = parts;
    this.#stored = stored;
    const questions = new Questions(drawMark(random));
    this.#questions = questions;
    this.#objections = new Objections(questions);
    const change = (one: Change): void => this.#change(one);
    const present = (): NodeId[] => peers().filter((peer) => !this.#gone.has(peer));
    this.#recorder = new Recorder({ id, stored, peers: present, questions, change });
    this.#inheritance = new Inheritance({ id, stored, questions, change });
  }

  /** Call this on an empty or copied folder, with the groups on its disk. The mark comes last, so a crash repeats the search. */
  begin(found: readonly Change[], restoredAt: number, isAdopted = false): void {
    this.#isNew ||= this.#stored.mark === 0 || restoredAt !== this.#stored.restoredAt;
    for (const change of found) this.#change(change);
    if (isAdopted) this.#inheritance.renounce();
    else if (restoredAt !== this.#stored.restoredAt) this.#inheritance.inheritFromOriginal();
    this.#change({ type: "mark", mark: drawMark(this.#parts.random), restoredAt });
  }

  offer(name: string, voters: readonly NodeId[]): Pick<Registration, "mark" | "recorded"> {
    const stored = this.#stored;
    const isNew = !stored.knows(hashOf(name)) && !stored.unlisted.has(folderOf(name));
    const marks = isNew && voters.length > 0 ? stored.marksOf(voters, name) : undefined;
    const recorded = marks && new Map(voters.map((id) => [id, marks.get(id)!]));
    const isInherited = stored.histories.inherited.has(name);
    return { mark: isNew ? stored.mark : undefined, recorded: isInherited ? undefined : recorded };
  }

  enter(name: string, { ids, voters, hasHistory }: EnteringGroup): Entry {
    const entry: Entry = { name, hasHistory, ...this.offer(name, voters) };
    this.#entries.set(name, entry);
    if (this.#stored.groups.get(name) === undefined) this.#setIds(name, new Set(ids));
    else this.noteMembers(entry, ids);
    if (folderOf(name) !== "synod") this.#inheritFrom(voters);
    return entry;
  }

  #inheritFrom(members: readonly NodeId[]): void {
    this.#members ??= new Set();
    for (const id of members) if (this.#members.size < idsMax) this.#members.add(id);
  }

  noteHistory({ name }: Entry, history: GroupHistory, stage: HistoryStage): void {
    const { histories, groups } = this.#stored;
    const before = histories.own.get(name);
    if (stage !== "promised" && histories.ended.has(name)) this.#change({ type: "ended", name });
    const noted = stage === "current" || before?.id !== history.id ? history : merged(before, history);
    if (JSON.stringify(before) !== JSON.stringify(noted))
      this.#change({ type: "history", name, history: noted });
    if (stage !== "current") return;
    if (histories.inherited.has(name)) this.#change({ type: "inherited", name });
    this.#inheritFrom(history.members);
    for (const host of groups.get(name) ?? []) {
      if (history.members.includes(host)) continue;
      this.#inheritance.note({ type: "removed", host });
      this.#members!.delete(host);
    }
  }

  forgetHistory(name: string): void {
    const { own, ended, inherited } = this.#stored.histories;
    if (own.has(name)) this.#change({ type: "history", name });
    if (ended.has(name)) this.#change({ type: "ended", name });
    if (inherited.has(name)) this.#change({ type: "inherited", name });
  }

  destroyed(name: string): GroupHistory | undefined {
    return this.#stored.histories.ended.get(name);
  }

  inherited(name: string): GroupHistory | undefined {
    return this.#stored.histories.inherited.get(name)?.history;
  }

  missing(): string[] {
    const bequests = this.#stored.histories.inherited.values();
    return [...bequests].flatMap(({ name, history }) =>
      history.members.includes(this.#parts.id) ? name : [],
    );
  }

  /** Whether `missing` is complete, because all hosts that may have a group with this one have answered. */
  hasHeardAll(): boolean {
    const isHeard = (host: NodeId): boolean =>
      host === this.#parts.id || this.#gone.has(host) || this.#inheritance.hasAnswered(host);
    return this.#members !== undefined && [...this.#parts.peers(), ...this.#members].every(isHeard);
  }

  noteMembers({ name }: Entry, ids: readonly NodeId[]): void {
    const known = this.#stored.groups.get(name);
    if (known && !ids.every((id) => known.includes(id))) this.#setIds(name, new Set([...known, ...ids]));
  }

  #setIds(name: string, ids: ReadonlySet<NodeId>): void {
    this.#change({ type: "group", name, ids: ids.size > idsMax ? undefined : [...ids] });
  }

  leave(entry: Entry): void {
    this.stopAsking(entry);
    // A short-lived group, such as a synod, may close before its record is written. The next group still needs that record.
    if (entry.kept && (entry.kept.isListed || !entry.hasHistory())) this.#recorder.drop(entry.kept);
    if (this.#entries.get(entry.name) === entry) this.#entries.delete(entry.name);
  }

  list(folder: string, groups: readonly string[]): void {
    this.#inheritFrom([]);
    this.#hasSharedJournal = true;
    for (const group of groups) {
      const name = `${folder}/${group}`;
      if (!this.#stored.knows(hashOf(name))) this.#change({ type: "group", name });
    }
    if (!this.#stored.unlisted.has(folder)) return;
    // Records with the old mark may exclude the whole folder. A new mark makes their hosts renew them.
    this.#renewMark({ type: "listed", folder });
  }

  release(name: string): void {
    const { own, inherited } = this.#stored.histories;
    const history = own.get(name) ?? inherited.get(name)?.history;
    if (history) this.#change({ type: "ended", name, history });
    if (history || this.#stored.groups.has(name) || !this.#stored.knows(hashOf(name)))
      this.#change({ type: "released", name });
    if (this.#stored.destroyedCount <= this.#parts.destroyedMax) return;
    this.#renewMark({ type: "forget" });
  }

  keepRecord(entry: Entry, voters: readonly NodeId[], asksPeers: boolean): void {
    const earlier = entry.kept;
    entry.kept = this.#recorder.hold([...voters], asksPeers);
    if (earlier) this.#recorder.drop(earlier);
  }

  askPeers(entry: Entry, voters: readonly NodeId[], done: () => void): void {
    const need = this.#recorder.hold([...voters], true);
    this.stopAsking(entry);
    const unasked = [this.#parts.id, ...voters];
    let asked = new Set(unasked);
    const check = (): void => {
      // The group may have moved from the last objector to a peer that had consented. So only a pass without objections counts.
      if (inquiry.wasRefused && inquiry.awaited.size === 0)
        [asked, inquiry.wasRefused] = [new Set(unasked), false];
      // The program may have connected further peers in the meantime.
      for (const peer of this.#parts.peers()) {
        if (!asked.has(peer)) this.#objections.add(inquiry, peer);
        asked.add(peer);
      }
      if (inquiry.awaited.size > 0 || !need.isListed) return;
      this.whenDurable(() => {
        if (entry.asking?.inquiry !== inquiry) return;
        this.stopAsking(entry);
        done();
      });
    };
    const inquiry: Inquiry = { name: entry.name, awaited: new Map(), wasRefused: false, consented: check };
    entry.asking = { inquiry, need };
    this.#questions.isUrgent = ++this.#asking > 0;
    if (!need.isListed) need.waiting.add(check);
    check();
  }

  stopAsking(entry: Entry): void {
    if (entry.asking === undefined) return;
    const { inquiry, need } = entry.asking;
    entry.asking = undefined;
    this.#questions.isUrgent = --this.#asking > 0;
    this.#objections.remove(inquiry);
    need.waiting.delete(inquiry.consented);
    this.#recorder.drop(need);
  }

  awaited({ asking }: Entry): Registration["awaited"] {
    if (asking === undefined) return { silent: [], objecting: [] };
    const { inquiry, need } = asking;
    const objecting = [...inquiry.awaited].filter(([, objects]) => objects).map(([id]) => id);
    const all = new Set([
      ...inquiry.awaited.keys(),
      ...(need.isListed ? [] : (need.work?.survey.awaited ?? [])),
    ]);
    return { silent: [...all].filter((id) => !objecting.includes(id)).sort(), objecting: objecting.sort() };
  }

  isReplaced(mark: number): boolean {
    return this.#stored.replaced.has(mark);
  }

  whenDurable(act: () => void): void {
    this.#effects.push({ type: "call", act });
  }

  receive(from: NodeId, message: RegisterMessage): void {
    if (message.replaced === this.#stored.mark) this.#renewMark();
    if (this.#gone.delete(from)) this.#recorder.replan();
    this.#recorder.hear(from, message.mark);
    if (this.#inheritance.nameless.hasRestarted(from, message)) this.#inheritance.repeat(from);
    if (message.type === "answer") {
      // A late answer may name a group that has been destroyed since.
      if (this.#questions.awaits(from, message.id)) this.#inheritance.take(message);
      this.#questions.receive(from, message);
      return;
    }
    const others = message.marks?.filter(([host]) => host !== this.#parts.id);
    for (const change of this.#stored.changesFor(others ? [...others, [from, message.mark]] : []))
      this.#change(change);
    this.#questions.hurry(from);
    this.#send(from, message.id, { type: "answer", ...this.#answer(from, message.mark, message) });
  }

  #answer(asker: NodeId, mark: number, { groups, namesFrom, bequestsFrom }: Question): Answer {
    if (groups) {
      const objects = [...groups.keys()].filter((i) => this.#objectsTo(asker, groups[i]!));
      // An heir does not object, because the asker may have destroyed the group. The asker inherits the name instead.
      const inherited = groups.filter((name) => this.#stored.histories.inherited.has(name));
      return {
        objects,
        bequests: inherited.flatMap((name) => this.#inheritance.bequestOf(name, asker) ?? []),
      };
    }
    if (bequestsFrom !== undefined) return this.#inheritance.page(asker, mark, bequestsFrom);
    if (namesFrom === undefined) return {};
    const { names, unlisted } = this.#stored;
    const end = namesFrom + namesPerPage;
    return { names: names.slice(namesFrom, end), hasMore: end < names.length, unlisted: [...unlisted] };
  }

  #objectsTo(asker: NodeId, name: string): boolean {
    const { groups, unlisted } = this.#stored;
    if (this.#entries.get(name)?.hasHistory() === false) return false;
    if (!groups.has(name)) return unlisted.has(folderOf(name));
    return groups.get(name)?.includes(asker) ?? true;
  }

  get deadline(): number {
    return Math.min(this.#questions.deadline, this.#objections.deadline, this.#warnAt);
  }

  advance(now: number): void {
    // Only a question that is repeated can be waiting for a host that is no longer a peer.
    const peers = this.#parts.peers();
    this.#objections.keepOnly(peers);
    const { removed, surveyed } = this.#stored.hosts;
    const goneBefore = [...this.#gone].join();
    for (const peer of this.#gone) if (!removed.has(peer) || !surveyed.has(peer)) this.#gone.delete(peer);
    for (const peer of peers) {
      if (!removed.has(peer) || !surveyed.has(peer) || this.#gone.has(peer)) continue;
      if (!this.#questions.isUnansweredSince(peer, now - removedPeerMs)) continue;
      this.#gone.add(peer);
      // An open question shows when the peer returns.
      this.#inheritance.repeat(peer);
    }
    if (peers.join() !== this.#peers || [...this.#gone].join() !== goneBefore) this.#recorder.replan();
    this.#peers = peers.join();
    if (now < this.#warnAt) return;
    this.#warnAt = Number.POSITIVE_INFINITY;
    const closed = this.missing().filter((name) => !this.#entries.has(name));
    if (closed.length > 0) this.#parts.onMissing(closed);
    const warning = this.#isNew && this.#inheritance.nameless.warning(this.#parts.id, this.#stored);
    if (warning) this.#parts.warn(warning);
  }

  /** Whether this folder has any sign that a peer that is gone may have the group. */
  #mayHave(peer: NodeId, name: string): boolean {
    const stored = this.#stored;
    if (stored.histories.inherited.has(name) || this.#entries.get(name)?.hasHistory() !== false) return true;
    if (!stored.hasDestroyed(hashOf(name))) return stored.excluded.has(hashOf(name));
    const members = this.destroyed(name)?.members;
    return members === undefined || members.includes(peer) || !members.includes(this.#parts.id);
  }

  /** All inputs since the last call share their questions, and one write. */
  drain(now: number): readonly RegisterEffect[] {
    if (this.#members && (this.#hasSharedJournal || this.#entries.size > 0))
      this.#inheritance.askOnly(new Set([...this.#parts.peers(), ...this.#members]));
    else this.#inheritance.pause();
    const mayLack =
      this.#stored.histories.inherited.size > 0 || (this.#isNew && this.#inheritance.nameless.size > 0);
    if (this.#mayMissGroups && this.#members && mayLack)
      [this.#mayMissGroups, this.#warnAt] = [false, now + openingMs];
    for (const peer of this.#gone) this.#objections.skip(peer, ({ name }) => !this.#mayHave(peer, name));
    this.#objections.flush(now);
    for (const [to, id, question] of this.#questions.due(now))
      this.#send(to, id, { type: "question", ...question });
    const [records, whenDurable] = [this.#changes, this.#effects];
    if (records.length + whenDurable.length === 0) return [];
    [this.#changes, this.#effects] = [[], []];
    return [{ type: "persist", records, whenDurable }];
  }

  #renewMark(reason?: Change): void {
    this.begin([], this.#stored.restoredAt);
    if (reason) this.#change(reason);
    this.#recorder.restart();
  }

  #change(change: Change): void {
    this.#stored.apply(change);
    if (change.type === "inherited" && change.bequest) this.#mayMissGroups = true;
    this.#changes.push(change);
  }

  #send(
    to: NodeId,
    id: number,
    body: ({ type: "question" } & Question) | ({ type: "answer" } & Answer),
  ): void {
    const heard = this.#recorder.heardFrom(to) ?? 0;
    const replaced = this.isReplaced(heard) ? heard : undefined;
    const message = { ...body, id, mark: this.#stored.mark, epoch: this.#parts.epoch, replaced };
    this.#effects.push({ type: "send", to, message });
  }
}

/** A group that has just opened knows of no commit, and one that catches up passes through earlier members. */
function merged(before: GroupHistory | undefined, history: GroupHistory): GroupHistory {
  const members = [...new Set([...(before?.members ?? []), ...history.members])].slice(-idsMax);
  return { ...history, members, hasBegun: history.hasBegun || before?.hasBegun === true };
}

/** From 1 to 2^48. */
function drawMark(random: Random): number {
  return 1 + random.uint32() * 2 ** 16 + (random.uint32() >>> 16);
}
