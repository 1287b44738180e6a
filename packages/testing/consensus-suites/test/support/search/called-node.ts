import { earlyCampaignAt, postponedCampaignAt, rollCallAt } from "@coterie/replication/test/internals";
import { demand } from "@coterie/test-support/search/search";
import { MemberNode } from "./member-node.ts";

const deadlines = {
  "election timer": (s) => s.electionDeadline,
  "heartbeat timer": (s) => s.heartbeatDeadline,
  "handover timer": (s) => s.handover?.deadline,
  "roll call timer": rollCallAt,
  "commit notice timer": (s) => s.commitNotices.deadline,
  "read timer": (s) => s.reads.deadline,
  "hint timer": earlyCampaignAt,
  "postponed campaign timer": postponedCampaignAt,
  "forwarding timer": (s) => s.proposals.deadline(s.term),
  "reminder timer": (s) => s.remindAt,
};

/** The timers of Raft. Multi-Paxos adds the reminder. */
export const timers = Object.keys(deadlines).filter((name) => name !== "reminder timer");

const noContact = () => undefined;

/** A member with the rarer inputs: back-pressure, callers that give up, leases, news from the host, and slow reads of the disk. */
export class CalledNode extends MemberNode {
  /** The latest proposal and the latest read. */
  proposal = undefined;
  ticket = undefined;
  /** History: the commands of which the core has said that they will never be committed. */
  withdrawn = [];
  /** The tickets that this leader has begun a round for. */
  forwardedReads = [];
  /** A ticket whose only read began before the first state. */
  earlyTicket = undefined;
  /** A time after the first state. */
  since = Number.POSITIVE_INFINITY;

  actions() {
    const { deadline } = this.core;
    const { intake, held, log } = this.core.s;
    const isKnown = Object.values(deadlines).some((of) => of(this.core.s) === deadline);
    demand(
      isKnown || deadline === Number.POSITIVE_INFINITY,
      "the core has a timer that the search does not know",
    );
    const own = [
      ...[intake?.appends === false ? "relieve" : "crowd", held ? "release" : "hold"],
      ...["localRead", "elect", "inspect", "leaveJoint", "suspect", "oversleep", "refuseForwarded"],
      ...[..."abc"].filter((id) => id !== this.id).flatMap((id) => [`peer ${id} lost`, `peer ${id} back`]),
      ...this.transfers.map((to) => `failTransfer ${to}`),
    ];
    own.push("keepAwake");
    if (this.proposal !== undefined) own.push("withdraw");
    if (this.ticket !== undefined) own.push("forgetRead");
    if (this.applied.length > log.base.index) own.push("trim");
    return [...super.actions(), ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  receive(from, message) {
    // Each duplicate of these requests leads to a new state, so the later ones are lost.
    const { $case, value } = message.body ?? {};
    if ($case === "proposeRequest" && this.core.s.held?.requests.length >= 2) return;
    if ($case === "readRequest" && !value.survey) {
      if (this.forwardedReads.includes(value.ticket)) return;
      super.receive(from, message);
      this.reach("leader gets a read", this.core.s.role === "leader");
      if (!this.core.s.reads.isIdle) this.forwardedReads = [...this.forwardedReads, value.ticket];
      return;
    }
    const isOffer = $case === "readResponse" && value.surveyed === false;
    this.reach("read is offered", isOffer);
    this.reach("offer overtakes its entry", isOffer && value.index > this.core.s.log.lastIndex);
    super.receive(from, message);
  }

  perform(effect) {
    if (effect.type === "read-ready" && effect.ticket === this.earlyTicket) return;
    if (effect.type === "fetch") this.begin("fetch", { type: "fetch", effect, entries: this.fetch(effect) });
    else if (this.setup.appliesSlowly && ["apply", "restore"].includes(effect.type))
      this.begin("apply", effect);
    else super.perform(effect);
  }

  complete(job) {
    if (job.type === "fetch") this.core.fetched(job.effect, job.entries, this.now);
    else if (job.type === "persist") super.complete(job);
    else super.perform(job);
  }

  timeout() {
    const now = Math.max(this.now, this.core.deadline);
    for (const [name, of] of Object.entries(deadlines)) this.reach(name, of(this.core.s) <= now);
    super.timeout();
  }

  /** The timers fire late, so that several are due at once. */
  oversleep() {
    this.pause();
  }

  propose() {
    this.proposal = super.propose();
  }

  withdraw() {
    if (!this.core.forgetProposal(this.proposal))
      this.withdrawn = [...this.withdrawn, `${this.id}${this.proposals}`];
    this.reach("command is withdrawn", this.withdrawn.length > 0);
    this.proposal = undefined;
  }

  read() {
    this.ticket = this.core.read(this.now);
    if (this.ticket === this.earlyTicket) this.earlyTicket = undefined;
  }

  earlyRead() {
    this.earlyTicket = this.core.read(this.now);
  }

  forgetRead() {
    this.core.forgetRead(this.ticket);
    this.ticket = undefined;
  }

  /** Lets a moment pass. */
  tick() {
    this.since = ++this.now;
  }

  /** Reads without messages: by the lease, and from a state that is fresh enough. */
  localRead() {
    const index = this.core.leaseIndex(this.now);
    const isFresh = this.core.freshAt(this.applied.length, this.now) >= this.since;
    if (index !== undefined) this.reads = [...this.reads, index];
    if (isFresh) this.reads = [...this.reads, this.applied.length];
    this.reach("lease serves a read", index !== undefined);
    this.reach("state is fresh", isFresh);
  }

  crowd() {
    this.core.setIntake({ appends: false, forwards: false }, this.now);
  }

  relieve() {
    const { deferred, turnedAway, term } = this.core.s;
    this.reach("request outlasts its term", deferred?.term < term || turnedAway?.get("c")?.[0] < term);
    this.core.setIntake({ appends: true, forwards: true }, this.now);
  }

  hold() {
    this.core.holdProposals();
  }

  release() {
    this.reach("request outlasts its term", this.core.s.held.requests[0]?.[0] < this.core.s.term);
    this.core.releaseProposals(this.now);
  }

  refuseForwarded() {
    this.core.refuseForwarded();
  }

  elect() {
    this.core.campaign(this.now);
  }

  suspect() {
    this.core.suspect(this.core.inspection.leader, this.now);
  }

  peer(id, news) {
    this.reach("quiet member gets news", this.core.inspection.isQuiet);
    this.core.useContacts(noContact);
    this.core.peerChanged(id, news === "back", this.now);
    // A member that closes does this, and it may be cut off at any moment afterwards.
    this.core.storeIdleTime(this.now);
  }

  keepAwake() {
    this.reach("quiet member is kept awake", this.core.inspection.isQuiet);
    this.core.keepAwake(true, this.now);
  }

  /** The calls that precede a member change. */
  inspect() {
    const { core, now } = this;
    core.probe(["c", "d"], now);
    core.reach(core.inspection.members.configuration, now);
    core.follower("c", now);
    core.lag("c");
    core.refusedAt("c");
    core.contact("c", now);
    core.spreadSuccessor([], now);
    // The node handles this message, and the core must bear it.
    core.receive("d", { term: 0, body: { $case: "removed", value: { membersIndex: 0 } } }, now);
  }

  leaveJoint() {
    this.core.leaveJoint(this.now);
  }

  /** Unlike `compact`, keeps the entries that followers need. */
  trim() {
    this.core.compact(this.takeSnapshot());
  }

  failTransfer(to) {
    this.transfers = this.transfers.filter((id) => id !== to);
    this.core.transferred(to, null, this.now);
  }

  view() {
    return { ...super.view(), withdrawn: this.withdrawn };
  }
}
