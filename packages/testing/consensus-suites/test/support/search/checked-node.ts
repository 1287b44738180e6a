// A broken step of the safety proof seldom has consequences within one walk, so these checks look at the steps themselves.
import { Configuration, EntryKind } from "@coterie/log-engine";
import { HardState } from "@coterie/replication/internal";
import { demand } from "@coterie/test-support/search/search";
import { ChangingNode } from "./changing-node.ts";
import { endOf, isAhead, nameOf, termOf } from "./names.ts";
import { lists, quorumsMeet, quorumsOf } from "./quorums.ts";

/** The end of its sender's log, as each of these messages reports it. */
const reportedEnds = {
  voteRequest: ({ lastLogIndex, lastLogTerm }) => ({ index: lastLogIndex, term: lastLogTerm }),
  promise: ({ granted, lastIndex, lastTerm }) => granted && { index: lastIndex, term: lastTerm },
  ackEpoch: ({ granted, history }) => granted && { index: history?.index, term: history?.epoch },
  readResponse: ({ surveyed, index, lastTerm }) => surveyed && { index, term: lastTerm },
};

/** The messages that may name a term or an index that their sender has not stored. */
const unstored = {
  // Pre-votes bind no member, and name the term that would follow.
  voteRequest: ({ preVote }) => preVote,
  // A rejection promises nothing.
  voteResponse: ({ preVote, granted }) => preVote || !granted,
};
/** The messages that may name entries that their sender has not stored, but only in a stored term. */
const unstoredEntries = {
  // A rejection promises nothing.
  appendResponse: ({ rejected }) => rejected,
  // A repeated answer may name entries that the winner has sent since. A longer log only asks more of a candidate.
  promise: () => true,
  // An index that is too high only delays a read.
  readResponse: () => true,
  // A leader sends entries while it writes them, and the others may commit them without it.
  appendRequest: () => true,
  heartbeat: () => true,
  // A longer log only keeps another voter from beginning a history.
  rollCall: () => true,
  // A candidate asks for the next entries while it writes the borrowed ones.
  borrow: () => true,
};

const numbers = new WeakMap();
let lastNumber = 0;

function numberOf(list) {
  if (!numbers.has(list)) numbers.set(list, ++lastNumber);
  return numbers.get(list);
}

/** A member of the walks that compares its votes, its reports and its core's beliefs with its disk. */
export class CheckedNode extends ChangingNode {
  /** History: each vote that this folder has stored, and where its stored log ended then. */
  votes = [];
  /** The term of the last vote that it has granted, and the mark of that candidate. */
  granted = undefined;
  /** The members at the last check, and the number of this step's messages that were checked. */
  checkedMembers = undefined;
  checkedCount = 0;
  /** Whether this process has had entries, but no vote. */
  wasUnlisted = false;

  restart() {
    this.checkedMembers = undefined;
    this.wasUnlisted = false;
    super.restart();
    const [{ term, vote }, disk] = [this.core.inspection, this.disk()];
    demand(
      term > disk.term || (term === disk.term && (vote ?? "") === disk.vote),
      "a member restarts without its stored vote",
    );
  }

  forgetFolder() {
    super.forgetFolder();
    Object.assign(this, { votes: [], granted: undefined });
  }

  store(written) {
    super.store(written);
    const { term, vote } = this.storedVote();
    const last = this.votes.at(-1) ?? { term: 0 };
    demand(term > last.term || (term === last.term && vote === (last.vote ?? "")), "a stored vote is undone");
    if (vote && term > last.term) this.votes = [...this.votes, { term, vote, end: endOf(this.journaled()) }];
  }

  receive(from, message) {
    const { $case, value } = message.body ?? {};
    const { term, vote, commit, log } = this.core.s;
    const last = { ...log.last };
    const [voter, hasVoted] = [this.core.s.heard.get(from), this.core.s.votes.has(from)];
    super.receive(from, message);
    const { s } = this.core;
    if (
      hasVoted &&
      s.heard.get(from)?.mark !== voter?.mark &&
      value?.granted === undefined &&
      value?.free === undefined
    )
      demand(!s.votes.has(from), "a candidate keeps the vote of another folder");
    // Roll calls and surveys need no common term.
    if (message.term < term && !/rollCall|readResponse/.test($case))
      demand(
        s.commit === commit && !isAhead(log.last, last) && !isAhead(last, log.last),
        "a message of an earlier term changes a log",
      );
    if ($case === "voteRequest" && s.vote === from && (s.term > term || vote === null))
      demand(
        !isAhead(endOf(this.log()), reportedEnds.voteRequest(value)),
        "a member votes for a candidate whose log is behind its own",
      );
  }

  perform(effect) {
    if (effect.type === "apply") {
      const stored = this.stored();
      demand(
        effect.entries.every((entry, at) => entry.index === this.applied.length + 1 + at),
        "a member skips or repeats an entry",
      );
      demand(
        effect.entries.every((entry) => stored[entry.index - 1] === nameOf(entry)),
        "a member applies an entry that it has not stored",
      );
    }
    super.perform(effect);
  }

  step(input) {
    this.checkedCount = 0;
    super.step(input);
    this.checkDurability();
    this.checkReadiness();
    this.checkCandidacy();
  }

  /** A folder campaigns only if it is listed, or was until a change that may not be committed. */
  checkCandidacy() {
    const { role, members, commit } = this.core.s;
    if (role !== "candidate" && role !== "pre-candidate") return;
    const own = this.disk();
    const known = [members, this.core.membersAt(commit), this.core.membersAt(members.index - 1)];
    const isListed = known.flatMap(quorumsOf).some(({ voters }) => voters.some((voter) => lists(voter, own)));
    // A candidate of Multi-Paxos may borrow entries that take its vote.
    demand(
      isListed || this.core.s.askedMembers !== undefined,
      "a folder campaigns although it is not listed",
    );
  }

  sending({ term, mark, body: { $case, value } }) {
    const { folder, charter } = HardState.decode(this.hardState?.record.value ?? new Uint8Array());
    demand(
      this.isOld || (mark === this.mark && mark === folder?.mark),
      `${$case} names a mark that is not stored`,
    );
    if ($case === "rollCall" && value.charter) this.checkPromise(value.charter, charter);
    if (unstored[$case]?.(value)) return;
    const { term: storedTerm, log } = this.disk();
    const isStored = term <= Math.max(storedTerm, endOf(log).term);
    demand(isStored, `${$case} names a term that its sender has not stored`);
    if (unstoredEntries[$case]?.(value)) return;
    // While the message has waited for its write, a snapshot may have replaced a longer log.
    const indexMax = Math.max(log.length, this.journaled().length);
    for (const [name, index] of Object.entries(value))
      demand(
        !(/index$/i.test(name) && index > indexMax),
        `${$case} names an entry that its sender has not stored`,
      );
  }

  checkPromise({ groupId }, stored) {
    const isStored = stored?.isPromised && stored.charter.groupId === groupId;
    demand(
      isStored || this.core.s.charter?.charter.groupId !== groupId,
      "a promise leaves before it is stored",
    );
  }

  observe() {
    super.observe();
    // No write has ended since these messages have left.
    while (this.checkedCount < this.sent.length) {
      const { to, message } = this.sent[this.checkedCount++];
      if (message.body) this.checkSent(to, message);
    }
    const { members } = this.core.s;
    if (members !== this.checkedMembers) this.checkMembers(this.checkedMembers, members);
    this.checkedMembers = members;
  }

  checkSent(to, { term, toMark, body: { $case, value } }) {
    if (value.granted && !value.preVote) {
      demand(
        this.votes.some((one) => one.term === term && one.vote === to),
        `${$case} grants a vote that its sender has not stored`,
      );
      demand(this.isOld || toMark !== undefined, `${$case} does not name the folder that gets the vote`);
      const mark = this.granted?.term === term ? this.granted.mark : toMark;
      demand(mark === toMark, "a member votes for two folders in one term");
      this.granted = toMark === undefined ? undefined : { term, mark };
    }
    const reported = reportedEnds[$case]?.(value);
    if (!reported) return;
    // A message that waits for no write may report entries that are being written.
    const ends = [this.journaled(), this.log()].map(endOf);
    demand(
      ends.some(({ index, term }) => index === reported.index && term === reported.term),
      `${$case} misreports the end of its sender's log`,
    );
  }

  checkMembers(before, members) {
    const { index, configuration } = members;
    if (index === 0) return;
    const data = Configuration.encode(configuration).finish();
    const log = this.log();
    const term = termOf(log[index - 1]);
    demand(
      log[index - 1] === nameOf({ term, kind: EntryKind.CONFIGURATION, data }),
      "a member uses other members than its log names",
    );
    if (this.core.s.role !== "leader" || term !== this.core.s.term) return;
    demand(
      quorumsMeet(quorumsOf(before), quorumsOf(members)),
      "the quorums of successive configurations do not meet",
    );
    const idsOf = ({ voters, learners }) => `${voters} ${learners}`;
    demand(this.isCalled || idsOf(before) === idsOf(members), "a leader changes the members by itself");
    for (const [id, { match }] of this.core.s.progress)
      demand(
        !before.voters.includes(id) ||
          !members.voters.includes(id) ||
          members.markOf(id) === before.markOf(id) ||
          match >= before.index,
        "a leader lists a folder that has not caught up",
      );
  }

  /** A rolling update empties the next folder once this one is ready. So its vote must be committed by then. */
  checkReadiness() {
    const { members, commitIndex, isUnconfirmed } = this.core.inspection;
    this.wasUnlisted ||= isUnconfirmed && commitIndex > 0;
    if (isUnconfirmed || this.isOriginal || !members.isVoter(this.id)) return;
    const isListed = (some) =>
      quorumsOf(some).every(({ voters }) =>
        voters.every((one) => one.id !== this.id || lists(one, this.disk())),
      );
    demand(isListed(members), "a voter is ready although its folder is not listed");
    // A new process does not know what is committed.
    if (this.wasUnlisted)
      demand(isListed(this.core.membersAt(commitIndex)), "a voter is ready before its mark is committed");
  }

  /** What the core takes for durable is on the disk, and no pending write replaces it. */
  checkDurability() {
    const { stableIndex, hardStateIsDurable, term, vote } = this.core.inspection;
    const [log, disk] = [this.log(), this.disk()];
    const writes = this.pending.flatMap(({ lane, effect }) => (lane === "write" ? effect.records : []));
    const isReplaced = writes.some(({ entries }) => entries?.[0]?.index <= stableIndex);
    const durable = writes.length === 0 ? log : log.slice(0, stableIndex);
    demand(
      durable.every((name, at) => name === disk.log[at]) &&
        (!isReplaced || stableIndex <= this.snapshot?.meta.index),
      "a member takes an entry for durable that is not",
    );
    if (hardStateIsDurable && vote !== null)
      demand(term === disk.term && vote === disk.vote, "a member takes a vote for durable that is not");
  }

  disk() {
    return { ...super.disk(), votes: this.votes };
  }

  view() {
    const { progress, heard, members } = this.core.s;
    const matches = [...progress].map(([id, { match }]) => [id, heard.get(id)?.mark, match]);
    const { learners, configuration } = members;
    const view = { ...super.view(), matches, learners, configuration };
    // A walk compares views by their JSON. These long lists are replaced when they change, so a number can stand for each.
    const disk = { ...view.disk, votes: numberOf(this.votes) };
    const [former, led, committed] = [view.former, view.led, view.committed].map(numberOf);
    const short = { ...view, disk, former, led, committed, configuration: numberOf(configuration) };
    return { ...view, toJSON: () => short };
  }
}
