import { bootstrap } from "@coterie/log-engine";
import { FirstEntry, firstEntryHeadBytes, weightOf } from "@coterie/log-engine/internal";
import { demand } from "@coterie/test-support/search/search";
import { CalledNode } from "./called-node.ts";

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
  // A candidate asks for the next entries while it writes the borrowed ones.
  borrow: () => true,
};

/** A member of the walks. It has the options of a deployed member, and may return with an emptied folder in any role. */
export class ReplacedNode extends CalledNode {
  /** How the folder was first started: `founder`, `joiner` or `witness`. */
  kind = this.setup.first.voters.includes(this.id) ? "founder" : "joiner";
  earlierStarts = 0;
  /** History: the earlier folders, the index of the last one's removal, and the marks that this folder has ever known. */
  folders = [];
  from = 0;
  knownMarks = [];
  /** For each node: the index of the latest configuration here in which it has voted. */
  lastVoting = {};
  /** For each read's ticket: the number of entries that were committed when it began. */
  readFloors = {};

  firstConfiguration() {
    const first = this.kind === "founder" ? this.setup.first : { voters: [] };
    return bootstrap(this.id, { group: "log", ...first }, 7).configuration;
  }

  ownOptions() {
    const { id, kind, setup } = this;
    // Members get a large first state by a snapshot, and a small one in the first entry.
    const state = new Uint8Array(setup.hasLargeState ? 0 : firstEntryHeadBytes);
    const firstEntry = FirstEntry.encode({ groupId: this.mark(), state }).finish();
    return {
      epoch: this.starts - this.earlierStarts,
      isWitness: kind === "witness" || (kind === "founder" && setup.first.witness === id),
      founding: { firstEntry, listens: true },
    };
  }

  mark() {
    return this.id.charCodeAt(0) + 256 * this.folders.length;
  }

  ownRandom() {
    const share = ((5 + 3 * this.folders.length) % 11) / 11;
    return { uint32: () => this.mark(), between: (min, max) => min + Math.floor(share * (max - min)) };
  }

  restart() {
    Object.assign(this, { proposal: undefined, ticket: undefined, readFloors: {}, forwardedReads: [] });
    super.restart();
  }

  /** Starts with an emptied folder, after the configuration at `removal` has taken this node's vote away. */
  empty(kind, removal) {
    this.folders = [...this.folders, { ...this.disk(), until: Number(removal) }];
    Object.assign(this, { kind, from: Number(removal), earlierStarts: this.starts, knownMarks: [] });
    Object.assign(this, { hardState: undefined, journal: [], snapshot: undefined });
    this.restart();
  }

  /** Whether this folder is new, and still waits for the answers of all voters. */
  isPatient() {
    const { isConfirmed, patientUntil } = this.core.s.identity;
    return !isConfirmed && this.now < patientUntil;
  }

  endPatience() {
    this.now = this.core.s.identity.patientUntil;
    this.core.advance(this.now);
  }

  actions() {
    const { role, members } = this.core.inspection;
    let actions = super.actions().filter(({ kind }) => kind !== "leaveJoint" || members.isJoint);
    const own = ["empty joiner", "empty witness", "empty founder"];
    // The node refuses these calls with `WitnessError`.
    if (this.core.s.options.isWitness)
      actions = actions.filter(({ kind }) => kind !== "propose" && kind !== "read");
    if (this.isPatient()) {
      const mayWait = this.core.deadline < this.core.s.identity.patientUntil;
      actions = actions.filter(({ kind }) =>
        kind === "timeout" ? mayWait : !/campaign|hint|oversleep/.test(kind),
      );
      own.push("endPatience");
    }
    if (role === "leader" && !members.isJoint) {
      for (const id of this.setup.nodes) {
        const roles = members.all.includes(id)
          ? ["none", members.isVoter(id) ? "learner" : "voter"]
          : ["learner", "voter", "witness"];
        own.push(...roles.map((next) => `assign ${id} ${next}`));
      }
      for (const id of members.learners)
        own.push(...members.voters.map((old) => `assign ${id} voter ${old}`));
      own.push(...this.setup.quorums.map((_, at) => `setQuorum ${at}`));
      own.push(...this.setup.lists.map((_, at) => `setMembers ${at}`));
    }
    return [...actions, ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  /** Gives a node a role, and removes `leaving` in the same change. */
  assign(id, role, leaving) {
    const { configuration, weights } = this.core.inspection.members;
    const others = (members) => members.filter((member) => member.id !== id && member.id !== leaving);
    const [voters, learners] = [others(configuration.voters), others(configuration.learners)];
    const member = {
      id,
      address: "",
      priority: this.setup.first.priorities?.[id],
      witness: role === "witness",
    };
    if (role === "learner") learners.push(member);
    else if (role !== "none") voters.push({ ...member, ...(weights && { set: 0, weight: 1 }) });
    this.core.changeMembers({ voters, learners, explicitLeave: this.setup.explicitLeave }, this.now);
  }

  setQuorum(at) {
    const { weights, commitQuorum = 0 } = this.setup.quorums[at];
    const { voters, learners } = this.core.inspection.members.configuration;
    const weighted = voters.map(({ set, weight, ...voter }) => ({
      ...voter,
      ...weightOf(voter.id, weights),
    }));
    this.core.changeMembers({ voters: weighted, learners, commitQuorum }, this.now);
  }

  /** Replaces the voters, the learners and the quorum at once. */
  setMembers(at) {
    const { voters, learners, witness, weights, commitQuorum = 0 } = this.setup.lists[at];
    const { explicitLeave, first } = this.setup;
    const member = (id) => ({ id, address: "", priority: first.priorities[id], witness: id === witness });
    const weighted = voters.map((id) => ({ ...member(id), ...weightOf(id, weights) }));
    const wanted = { voters: weighted, learners: learners.map(member), commitQuorum, explicitLeave };
    this.reach("whole list of members is accepted", this.core.changeMembers(wanted, this.now) > 0);
  }

  read(committed) {
    super.read();
    this.readFloors[this.ticket] = Number(committed);
  }

  perform(effect) {
    const { type, reason, stops, ticket, index } = effect;
    demand(reason !== "diverged" && !stops, "a member stops because it disagrees with another");
    if (type === "read-ready") demand(index >= this.readFloors[ticket], "a read misses a committed entry");
    this.reach("witness installs a snapshot", type === "restore" && this.core.s.options.isWitness);
    super.perform(effect);
  }

  sending({ term, body: { $case, value } }) {
    if (unstored[$case]?.(value)) return;
    const { term: storedTerm, log } = this.disk();
    const isStored = term <= Math.max(storedTerm, Number.parseInt(log.at(-1) ?? "0", 10));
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

  observe() {
    super.observe();
    const { members, identity, role, options } = this.core.s;
    for (const id of [...members.voters, ...members.outgoing])
      this.lastVoting[id] = Math.max(members.index, this.lastVoting[id] ?? 0);
    for (const mark of identity.met.values()) if (!this.knownMarks.includes(mark)) this.knownMarks.push(mark);
    const hasReturned = this.folders.length > 0 && identity.isConfirmed && members.isVoter(this.id);
    this.reach(`emptied node returns as a ${options.isWitness ? "witness" : "voter"}`, hasReturned);
    if (role !== "leader") return;
    this.reach("emptied node leads", hasReturned);
    if (this.core.s.commit < Math.max(members.index, this.core.s.termStart)) return;
    this.reach("leader commits with weights", members.weights !== undefined);
    this.reach("leader commits with a commit quorum", members.commitQuorum !== undefined);
    this.reach("leader commits with a witness", members.witness !== null);
  }

  disk() {
    return { ...super.disk(), from: this.from, mark: this.core.s.identity.mark };
  }

  view() {
    const { members, identity } = this.core.s;
    const view = super.view();
    const answered = [...identity.asked].filter(([id, { answer }]) => answer && members.isVoter(id));
    return {
      ...view,
      disks: [...this.folders, ...view.disks],
      voters: members.voters.join(""),
      lastVoting: { ...this.lastVoting },
      knownMarks: [...this.knownMarks],
      answered: answered.map(([id]) => id),
    };
  }
}
