// The steps of the proofs for reads and leases. Each concerns one node and its own clock, so the walks need no common time.

import { freshAt, leaseIndex } from "@coterie/replication/test/internals";
import { demand } from "@coterie/test-support/search/search";
import { FoundingNode } from "./founding-node.ts";
import { campaigning, electionTimeoutMs } from "./member-node.ts";
import { lists, mayCommit, mayElect, quorumsOf } from "./quorums.ts";

/** The length of a lease, with the default of `clockDriftMax`. */
const leaseMs = 0.9 * electionTimeoutMs;

const senderOf = (id, { mark, isOriginal = mark === undefined }) => ({ id, mark, isOriginal });

/** What a leader may conclude from the messages of its term. */
class Leadership {
  /** When each round began, and the latest round that each folder has answered. */
  beganAt = [Number.NEGATIVE_INFINITY];
  answered = new Map();
  /** The latest round that a quorum has answered, and the latest that took no lease. */
  confirmed = 0;
  waived = 0;
  hasHandedOver = false;
  /** For each read and each stamp: the round and the commit index at its arrival. */
  arrivals = {};
  /** The reads whose sender formed a quorum with this leader when they arrived. */
  pairReads = [];

  constructor({ term, log }, own) {
    this.own = own;
    this.term = term;
    this.firstIndex = log.lastIndex;
  }

  update({ now, reads: { round }, members }) {
    while (this.beganAt.length <= round) this.beganAt.push(now);
    const quorums = quorumsOf(members);
    const folders = [this.own, ...this.answered.values()];
    const isConfirmed = (one) =>
      mayCommit(quorums, (voter) => folders.some((folder) => lists(voter, folder) && !(folder.round < one)));
    while (this.confirmed < round && isConfirmed(this.confirmed + 1)) this.confirmed++;
  }

  arrives(request, { reads: { round }, commit }) {
    this.arrivals[request] ??= { round, commit };
  }

  /** A request without an arrival is from before the term. */
  checkAnswer(request, index, isConfirmed = this.confirmed > (this.arrivals[request]?.round ?? 0)) {
    demand(isConfirmed, "a leader answers a read before a quorum has confirmed it");
    const indexMin = Math.max(this.firstIndex, this.arrivals[request]?.commit ?? 0);
    demand(index >= indexMin, "a leader answers a read with an old index");
  }

  get leaseEnd() {
    const hasLease = !this.hasHandedOver && this.confirmed > this.waived;
    return hasLease ? this.beganAt[this.confirmed] + leaseMs : Number.NEGATIVE_INFINITY;
  }
}

/** What a member has promised to the leader of a term. */
class Following {
  /** For each round: when the promise ends that a response to it gives. */
  promises = new Map([[0, 0]]);
  waived = 0;
  /** Until this time, the leader's lease may rely on this member. */
  until = 0;
  isReleased = false;

  constructor(term) {
    this.term = term;
  }

  received({ round, noLease }, now) {
    if (noLease) this.waived = Math.max(this.waived, round);
    if (!this.promises.has(round))
      this.promises.set(round, round > this.waived ? now + electionTimeoutMs : 0);
  }

  answered(round) {
    demand(this.promises.has(round), "a member answers a round that it has not received");
    this.until = Math.max(this.until, this.promises.get(round));
  }

  binds(now) {
    return !this.isReleased && now < this.until;
  }
}

/** A member of the walks that checks its reads, its lease, and its promises to the leases of others. */
export class ReadingNode extends FoundingNode {
  /** For the latest term that this node has led. */
  leadership = undefined;
  /** For the latest term in which it has heard a leader. */
  followed = new Following(0);
  /** The responses to this process's reads. */
  responses = [];
  /** For each read's ticket: how many entries each history had committed when it began. */
  readFloors = {};

  forgetFolder() {
    super.forgetFolder();
    Object.assign(this, { followed: new Following(0), leadership: undefined });
  }

  restart() {
    const { now } = this;
    this.responses = [];
    this.readFloors = {};
    super.restart();
    if (this.keepsPromises) this.now = now;
  }

  /** With leases, these nodes meet candidates just before their promises end. The others let that time pass, so elections end. */
  get keepsPromises() {
    return this.setup.options.leaseReads && this.setup.promising.includes(this.id);
  }

  get leads() {
    return this.core.s.role === "leader" && this.leadership?.term === this.core.s.term;
  }

  receive(from, message) {
    const { term, body: { $case, value } = {} } = message;
    const { s } = this.core;
    if (this.ignores(message)) return super.receive(from, message);
    if (s.options.leaseReads && campaigning.has($case)) {
      const freeAt = Math.max(s.leaderContact + electionTimeoutMs, s.loyalUntil);
      this.now = Math.max(this.now, this.keepsPromises ? this.followed.until - 1 : freeAt);
      this.reach("candidate meets a promise", this.followed.binds(this.now));
    }
    if ($case === "readResponse") this.responses.push({ sender: senderOf(from, message), ...value });
    if (this.leads && term === s.term) this.noteAsLeader(from, message);
    // A leader that hands over has given up its lease.
    const transferTerm = $case === "timeoutNow" ? term : value?.transfer && message.transferTerm;
    if (transferTerm >= this.followed.term) this.followed.isReleased = true;
    if (($case === "heartbeat" || $case === "appendRequest") && term >= s.term) {
      if (term !== this.followed.term) this.followed = new Following(term);
      this.followed.received(value, this.now);
    }
    super.receive(from, message);
  }

  noteAsLeader(from, message) {
    const { leadership, core } = this;
    const [{ $case, value }, sender] = [message.body, senderOf(from, message)];
    if ($case === "readRequest") leadership.arrives(`read ${from} ${value.ticket}`, core.s);
    // The leader makes its offer now, but the members may change while the offer waits for a write.
    const isPair = (voter) => lists(voter, leadership.own) || lists(voter, sender);
    if ($case === "readRequest" && mayCommit(quorumsOf(core.s.members), isPair))
      leadership.pairReads.push(`read ${from} ${value.ticket}`);
    if (value.stamp) leadership.arrives(`stamp ${from} ${value.stamp}`, core.s);
    if ($case === "heartbeatResponse" || $case === "appendResponse") {
      const name = `${from} ${sender.mark}`;
      const round = Math.max(value.round, leadership.answered.get(name)?.round ?? 0);
      leadership.answered.set(name, {
        ...leadership.answered.get(name),
        ...(round === value.round && sender),
        round,
      });
    }
    leadership.update(core.s);
  }

  actions() {
    const own = this.core.s.options.leasesOnDemand ? [{ name: "wantLease", kind: "wantLease" }] : [];
    return [...super.actions(), ...own];
  }

  wantLease() {
    this.core.leaseIndex(this.now);
  }

  read(floors) {
    super.read();
    this.readFloors[this.ticket] = Object.fromEntries(floors.split("+").map((one) => one.split(":")));
    if (this.leads) this.leadership.arrives(`read ${this.id} ${this.ticket}`, this.core.s);
  }

  perform(effect) {
    if (effect.type === "read-ready") this.checkRead(effect);
    super.perform(effect);
  }

  /** A read needs a leader's response, the logs of an election quorum, or this node's own leadership. */
  checkRead({ ticket, index }) {
    const { id, core, responses } = this;
    demand(!(index < this.readFloors[ticket][this.history()]), "a read misses a committed entry");
    demand(index > 0, "a member serves a read before its group has begun");
    if (responses.some((one) => !one.surveyed && one.ticket === ticket && one.index <= index)) return;
    const hasNoMore = (voter) =>
      lists(voter, this.disk())
        ? core.s.log.lastIndex <= index
        : responses.some((one) => lists(voter, one.sender) && one.ticket >= ticket && one.index <= index);
    if (core.s.role !== "leader" && mayElect(quorumsOf(core.s.members), hasNoMore)) return;
    demand(this.leadership !== undefined, "a member serves a read that no quorum has confirmed");
    if (this.leads) this.leadership.update(core.s);
    this.leadership.checkAnswer(`read ${id} ${ticket}`, index);
  }

  checkSent(to, message) {
    super.checkSent(to, message);
    const { term, body } = message;
    const { $case, value } = body;
    const { leadership, followed } = this;
    if (($case === "heartbeatResponse" || $case === "appendResponse") && term === followed.term)
      followed.answered(value.round);
    if (term !== leadership?.term) return;
    if ($case === "timeoutNow") leadership.hasHandedOver = true;
    if (value.noLease) leadership.waived = value.round;
    if (value.freshStamp) leadership.checkAnswer(`stamp ${to} ${value.freshStamp}`, value.freshIndex);
    if ($case !== "readResponse" || value.surveyed) return;
    const isOffer = value.surveyed === false;
    const read = `read ${to} ${value.ticket}`;
    leadership.checkAnswer(read, value.index, isOffer ? leadership.pairReads.includes(read) : undefined);
  }

  observe() {
    const { s } = this.core;
    if (s.role === "leader" && !this.leads)
      this.leadership = new Leadership(s, { id: this.id, mark: this.mark, isOriginal: this.isOriginal });
    if (this.leads) this.leadership.update(s);
    super.observe();
    if (!s.options.leaseReads || !this.followed.binds(this.now)) return;
    // A pre-candidate votes for itself as soon as the others are free.
    const hasVoted = s.role === "pre-candidate" || (s.vote !== null && s.term > this.followed.term);
    const isAlone = s.members.index <= this.committed.length && s.members.voters.join() === this.id;
    demand(!hasVoted || isAlone, "a member votes while a lease relies on it");
  }

  step(input) {
    super.step(input);
    const { s } = this.core;
    const {
      leaseEnd = Number.NEGATIVE_INFINITY,
      beganAt,
      confirmed,
      firstIndex,
    } = this.leads ? this.leadership : {};
    // Asks a copy of the state, because a lease read changes it.
    const leaseAt = (now) =>
      leaseIndex(Object.assign(Object.create(s), { now, options: { ...s.options, leasesOnDemand: false } }));
    if (s.options.leaseReads) {
      demand(leaseAt(Math.max(this.now, leaseEnd)) === undefined, "a lease outlasts its promises");
      const index = leaseAt(this.now);
      demand(!(index < Math.max(firstIndex, s.commit)), "a lease read has an old index");
      this.reach("leader holds a lease", index !== undefined);
    }
    if (!this.leads) return;
    const withoutStamps = Object.assign(Object.create(s), {
      freshness: { at: () => Number.NEGATIVE_INFINITY },
    });
    const freshUntil = s.commit < firstIndex ? Number.NEGATIVE_INFINITY : beganAt[confirmed];
    demand(freshAt(withoutStamps, s.commit) <= freshUntil, "a leader overrates the freshness of its state");
  }
}
