// A broken step of the safety proof seldom has consequences within one walk, so these checks look at the steps themselves.
import { Configuration, EntryKind } from "@coterie/log-engine";
import { demand } from "@coterie/test-support/search/search";
import { nameOf } from "./member-node.ts";
import { endOf, isAhead, termOf } from "./properties.ts";
import { quorumsMeet, quorumsOf } from "./quorums.ts";
import { ReplacedNode } from "./replaced-node.ts";

/** The end of its sender's log, as each of these messages reports it. */
const reportedEnds = {
  voteRequest: ({ lastLogIndex, lastLogTerm }) => ({ index: lastLogIndex, term: lastLogTerm }),
  promise: ({ granted, lastIndex, lastTerm }) => granted && { index: lastIndex, term: lastTerm },
  ackEpoch: ({ granted, history }) => granted && { index: history?.index, term: history?.epoch },
  readResponse: ({ surveyed, index, lastTerm }) => surveyed && { index, term: lastTerm },
};

const numbers = new WeakMap();
let lastNumber = 0;

function numberOf(list) {
  if (!numbers.has(list)) numbers.set(list, ++lastNumber);
  return numbers.get(list);
}

/** A member of the walks that compares its votes, its reports and its core's beliefs with its disk. */
export class CheckedNode extends ReplacedNode {
  /** History: each vote that this folder has stored, and where its stored log ended then. */
  votes = [];
  /** The members at the last check, and the number of this step's messages that were checked. */
  checkedMembers = undefined;
  checkedCount = 0;

  restart() {
    this.checkedMembers = undefined;
    super.restart();
    const [{ term, vote }, disk] = [this.core.inspection, this.disk()];
    demand(this.log().join() === disk.log.join(), "a member restarts with another log than it has stored");
    demand(
      term > disk.term || (term === disk.term && (vote ?? "") === disk.vote),
      "a member restarts without its stored vote",
    );
  }

  empty(kind, removal) {
    super.empty(kind, removal);
    this.votes = [];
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
    super.receive(from, message);
    const { s } = this.core;
    // Greetings and surveys need no common term.
    if (message.term < term && !/greeting|readResponse/.test($case))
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
    demand(
      effect.reason !== "went-back" || this.folders.length > 0,
      "a heartbeat commits an entry that its receiver lacks",
    );
    super.perform(effect);
  }

  step(input) {
    this.checkedCount = 0;
    super.step(input);
    this.checkDurability();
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

  checkSent(to, { term, body: { $case, value } }) {
    if (value.granted && !value.preVote)
      demand(
        this.votes.some((one) => one.term === term && one.vote === to),
        `${$case} grants a vote that its sender has not stored`,
      );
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
    if (this.core.s.role === "leader" && term === this.core.s.term)
      demand(
        quorumsMeet(quorumsOf(before), quorumsOf(members), this.setup.nodes),
        "the quorums of successive configurations do not meet",
      );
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
    const { progress } = this.core.s;
    const view = { ...super.view(), matches: [...progress].map(([id, { match }]) => [id, match]) };
    // A walk compares views by their JSON. These long lists are replaced when they change, so a number can stand for each.
    const short = { ...view, led: numberOf(view.led), committed: numberOf(view.committed) };
    short.disks = view.disks.map((disk) => ({ ...disk, votes: disk.votes.length && numberOf(disk.votes) }));
    return { ...view, toJSON: () => short };
  }
}
