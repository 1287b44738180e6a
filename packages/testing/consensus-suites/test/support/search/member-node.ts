import { logStart, Recovery } from "@coterie/log-engine";
import { defaultLeaderOptions, HardState } from "@coterie/replication/internal";
import { logIdOf, rollCallAt } from "@coterie/replication/test/internals";
import { demand } from "@coterie/test-support/search/search";
import { fixedRandom, SearchedNode } from "@coterie/test-support/search/searched-node";
import { recordsOf } from "../driven-cores.ts";
import { nameOf, withoutData } from "./names.ts";
import { quorumsOf } from "./quorums.ts";

export const electionTimeoutMs = 1_000;
/** The messages that a member ignores or refuses while it hears from a leader. */
export const campaigning = new Set(["voteRequest", "poll", "prepare", "look", "nominate", "newEpoch"]);

const membersOf = (ids) => [...ids].map((id) => ({ id, address: "" }));

/** The folders of `a` have the marks 100, 101 and so on, and those of `b` begin with 200. */
export const markOf = (id, serial) => 100 * (id.charCodeAt(0) - 96) + serial;

/** The one history of a walk that has begun without a charter. Its first leaders draw ids below `drawnIdMax`. */
const uncharted = 1;
const drawnIdMax = 1_000;

/** A member of a log with a leader, with the options that `openConsensus` gives it. Runs a core of Raft, Multi-Paxos or Zab. */
export class MemberNode extends SearchedNode {
  hardState = undefined;
  journal = [];
  /** The latest snapshot: `meta`, the names of its `entries`, and the `history` in which they were committed. */
  snapshot = undefined;
  /** The state machine: the names of the applied entries. */
  applied = [];
  /** The members that are waiting for a snapshot. */
  transfers = [];
  postponed = [];
  /** The remaining fields are the past, which only the checks use. The last views of this node's earlier folders. */
  former = [];
  /** For each term that this folder has led: its first log. */
  led = [];
  /** The histories that it has begun, with their first voters. */
  began = [];
  /** Each entry that it has seen committed, its term at that time, and the deciding voters if it was the leader. */
  committed = [];
  /** The indexes at which it has served reads. */
  reads = [];
  proposals = 0;

  constructor(id, setup) {
    super(id);
    this.setup = setup;
    this.isOriginal = setup.options?.marksFolder === false;
  }

  open() {
    const { id, snapshot, setup } = this;
    const recovery = new Recovery();
    if (this.hardState) recovery.add(this.hardState);
    for (const record of this.journal) recovery.add(record);
    const { configuration = this.firstConfiguration(), configurationIndex = 0 } = snapshot?.meta ?? {};
    const recovered = recovery.finish(snapshot?.meta ?? logStart, configuration, configurationIndex);
    this.applied = snapshot?.entries ?? [];
    this.transfers = [];
    this.postponed = [];
    const times = { electionTimeoutMs, heartbeatIntervalMs: electionTimeoutMs / 2, leaseReads: false };
    const options = {
      ...defaultLeaderOptions,
      ...times,
      marksFolder: true,
      ...setup.options,
      ...this.ownOptions(),
      id,
    };
    const random = { ...fixedRandom, ...this.ownRandom(), fork: () => random };
    return setup.createCore(options, random, recovered, this.now);
  }

  firstConfiguration() {
    const { voters, commitQuorum, firstMembersOf } = this.setup;
    const members = { voters: membersOf(voters.includes(this.id) ? voters : ""), outgoing: [], learners: [] };
    return { ...members, commitQuorum, firstMembers: firstMembersOf?.[this.id] };
  }

  ownOptions() {
    return { ...this.setup.optionsOf?.[this.id], epoch: this.starts };
  }

  get mark() {
    return markOf(this.id, this.former.length);
  }

  /** Each folder draws other numbers. Marks and the ids of histories stay small. */
  ownRandom() {
    const { mark, core } = this;
    const share = ((37 * mark) % 1_009) / 1_009;
    const small = { [2 ** 20 - 1]: 0, [2 ** 31 - 1]: mark };
    return {
      // A running core draws the mark of the next folder.
      uint32: () => (this.core === core ? mark - 1 : this.mark),
      between: (min, max) => small[max] ?? min + Math.floor(share * (max - min)),
    };
  }

  /** The history of the entries in the log. */
  history() {
    const { s } = this.core;
    if (s.log.lastIndex === 0) return undefined;
    const id = logIdOf(s) ?? uncharted;
    return id < drawnIdMax ? uncharted : id;
  }

  forgetFolder() {
    Object.assign(this, { led: [], began: [], committed: [], reads: [] });
  }

  restart() {
    this.reach("crash loses a write", this.pending.length > 0);
    this.reach("leader crashes", this.core?.inspection.role === "leader");
    super.restart();
    demand(
      this.log().join() === this.stored().join(),
      "a member restarts with another log than it has stored",
    );
    // For the same reason as in `receive`: a restarted member ignores candidates for this long.
    if (this.starts > 1) this.now += electionTimeoutMs;
  }

  store(written) {
    for (const one of written.flatMap(recordsOf))
      if (one.record.$case === "state") this.hardState = one;
      else {
        const isReplaced = one.record.$case === "entry" && one.record.value.index <= this.stored().length;
        this.reach("stored entry is replaced", isReplaced);
        this.journal.push(one);
      }
  }

  /** The names of the entries in the journal, read without the code under test. */
  journaled() {
    let names = [];
    for (const { record } of this.journal)
      if (record.$case === "installed") names = this.snapshot?.entries.slice(0, record.value.index) ?? [];
      else if (record.$case === "entry")
        names.splice(record.value.index - 1, names.length, nameOf(record.value));
    return names;
  }

  /** The names of the entries on the disk. A snapshot replaces a journal that does not contain it. */
  stored() {
    const names = this.journaled();
    const { entries = [] } = this.snapshot ?? {};
    return names[entries.length - 1] === entries.at(-1) ? names : entries;
  }

  /** An entry of the log, from memory or from the journal. */
  entry(index) {
    const isEntry = ({ record }) => record.$case === "entry" && record.value.index === index;
    return this.core.s.log.entry(index) ?? this.journal.findLast(isEntry).record.value;
  }

  log() {
    const { base, lastIndex } = this.core.s.log;
    const names = this.snapshot?.entries.slice(0, base.index) ?? [];
    while (names.length < lastIndex) names.push(nameOf(this.entry(names.length + 1)));
    return names;
  }

  fetch({ from, to, bytesMax }) {
    return Array.from({ length: bytesMax === 1 ? 1 : to - from + 1 }, (_, at) => this.entry(from + at));
  }

  perform(effect) {
    const { core, now } = this;
    switch (effect.type) {
      case "stored":
        return this.deciding(() => core.stored(effect, now));
      case "fetch":
        return core.fetched(effect, this.fetch(effect), now);
      case "apply":
        this.applied = [...this.applied, ...effect.entries.map(nameOf)];
        core.applied(effect.entries.at(-1).index);
        for (const transfer of this.postponed.splice(0)) this.sendSnapshot(transfer);
        return;
      case "restore":
        this.reach("snapshot replaces a log");
        this.applied = this.snapshot.entries;
        return core.applied(effect.meta.index);
      case "transfer":
        // As in a node, the state is copied only after the slice of the same drain.
        if (this.applied.length < core.s.lastApplied.index && !this.snapshot)
          return this.postponed.push(effect);
        return this.sendSnapshot(effect);
      case "read-ready":
        this.reads = [...this.reads, effect.index];
    }
  }

  sendSnapshot({ to, stateless }) {
    if (!this.transfers.includes(to)) this.transfers.push(to);
    if (this.snapshot === undefined) this.takeSnapshot();
    const { entries } = this.snapshot;
    const snapshot = { ...this.snapshot, entries: stateless ? entries.map(withoutData) : entries };
    this.sent.push({ to, message: { snapshot, origin: { ...this.core.history, hasState: !stateless } } });
  }

  receive(from, message) {
    if (message.snapshot) return this.install(from, message);
    const { $case, value } = message.body;
    const { role, term, log } = this.core.s;
    // A member that hears from a leader ignores candidates, which is the same as losing their requests. So it stops waiting.
    if (campaigning.has($case) && !value.transfer && (message.term >= term || /poll|look/.test($case)))
      this.core.forgetLeader(this.now);
    this.reach("candidate meets a newer log", campaigning.has($case) && value.lastLogTerm < log.last.term);
    this.reach(
      "candidate borrows entries",
      $case === "lend" && role === "candidate" && message.term === term,
    );
    this.deciding(() => super.receive(from, message));
  }

  install(from, { snapshot, origin }) {
    if (!this.core.acceptsSnapshot(origin)) return;
    const isWitness = this.core.s.options.isWitness;
    demand(
      origin.hasState !== isWitness,
      "a member accepts a snapshot that was made for another kind of member",
    );
    if (snapshot.meta.index > (this.snapshot?.meta.index ?? 0)) this.snapshot = snapshot;
    this.core.install(from, snapshot.meta, this.now, origin);
  }

  /** Gives an input that may let a leader commit entries, with the members from before this input. */
  deciding(input) {
    const { role, term, members } = this.core.s;
    input();
    const after = this.core.s;
    this.noteCommits(role === "leader" && after.term === term ? members : undefined);
  }

  noteCommits(members) {
    const { term, commit: commitIndex } = this.core.s;
    if (commitIndex <= this.committed.length) return;
    const quorums = members && quorumsOf(members);
    const names = this.log().slice(this.committed.length, commitIndex);
    const isOfSnapshot = !quorums && commitIndex === this.snapshot?.meta.index;
    const history = isOfSnapshot ? this.snapshot.history : this.history();
    this.committed = [...this.committed, ...names.map((name) => ({ name, term, history, quorums }))];
  }

  observe() {
    const { role, term, members } = this.core.s;
    this.noteCommits(undefined);
    if (role !== "leader" || this.led.at(-1)?.term === term) return;
    const [history, log] = [this.history(), this.log()];
    this.led = [...this.led, { term, history, log, quorums: quorumsOf(members) }];
    if (log.length > 1) return;
    const isVouchedFor = this.core.s.options.needsAllFounders === false && members.voters.length === 1;
    this.began = [...this.began, { history, voters: members.configuration.voters, isVouchedFor }];
  }

  actions() {
    const { role, members, log } = this.core.s;
    const own = ["propose", "read", ...this.transfers.map((to) => `endTransfer ${to}`)];
    if (role !== "leader") own.push("campaign", "hint");
    else {
      own.push("pause", ...(this.setup.changes ?? []).map((voters) => `change ${voters}`));
      own.push(...members.voters.filter((id) => id !== this.id).map((id) => `handOver ${id}`));
    }
    if (this.applied.length > log.base.index) own.push("compact");
    return [...super.actions(), ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  propose() {
    return this.core.propose(new TextEncoder().encode(`${this.id}${++this.proposals}`), this.now);
  }

  read() {
    this.core.read(this.now);
  }

  /** The election timer fires. Unlike `timeout`, this is never spent on a heartbeat or on another timer. */
  campaign() {
    this.now = Math.max(this.now, this.core.s.electionDeadline);
    this.core.advance(this.now);
  }

  /** A hint, true or false, that the leader has failed. The member's turn to campaign comes at once. */
  hint() {
    const { core } = this;
    if (!core.suspect(core.inspection.leader, this.now)) return;
    this.now = core.s.suspicion.campaignAt;
    core.advance(this.now);
    this.reach("hint begins a pre-vote", core.inspection.role === "pre-candidate");
  }

  /** A leader's process pauses for so long that it steps down. */
  pause() {
    this.now += electionTimeoutMs;
    this.timeout();
  }

  change(voters) {
    this.core.changeMembers(
      {
        voters: membersOf(voters),
        learners: membersOf(this.setup.learners ?? ""),
        explicitLeave: this.setup.explicitLeave,
      },
      this.now,
    );
  }

  /** Lets the leader hear the folders that it may add. */
  probe() {
    this.core.probe([...this.setup.nodes], this.now);
  }

  handOver(to) {
    this.core.transferLeadership(to, this.now);
  }

  compact() {
    this.core.compactFully(this.takeSnapshot());
  }

  takeSnapshot() {
    const { index, term, time } = this.core.s.log.position(this.applied.length);
    const { configuration, index: configurationIndex } = this.core.membersAt(index);
    const meta = { index, term, time, configuration, configurationIndex };
    const { history } = this.committed[index - 1];
    if (!(this.snapshot?.meta.index > index)) this.snapshot = { meta, entries: this.applied, history };
    return index;
  }

  endTransfer(to) {
    this.transfers = this.transfers.filter((id) => id !== to);
    this.core.transferred(to, this.snapshot.meta.index, this.now);
  }

  storedVote() {
    const { term, vote } = HardState.decode(this.hardState?.record.value ?? new Uint8Array());
    return { term, vote };
  }

  disk() {
    const { id, mark, isOriginal } = this;
    return { id, mark, isOriginal, ...this.storedVote(), log: this.stored() };
  }

  view() {
    const { id, former, led, began, committed, applied, reads } = this;
    const { role, term, commit: commitIndex, members } = this.core.s;
    const membersIndex = members.index;
    return {
      id,
      role,
      term,
      commitIndex,
      membersIndex,
      log: this.log(),
      history: this.history(),
      disk: this.disk(),
      callsRoll: rollCallAt(this.core.s) < Number.POSITIVE_INFINITY,
      isWitness: this.core.s.options.isWitness,
      former,
      led,
      began,
      committed,
      applied,
      reads,
    };
  }
}
