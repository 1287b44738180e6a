import { demand } from "@coterie/test-support/search/search";
import { forgetCommits } from "../../src/core/recent-commits.ts";
import { RemoteWork } from "../../src/node/remote-work.ts";
import { Log } from "../support/core-network.ts";
import { CommitNode, leaseMs } from "./commit-node.ts";

/** A node whose records may be missing. Its participant is a database on a server, which outlives the node's folder. */
export class ForgetfulNode extends CommitNode {
  /**
   * The server that the participant reaches. All but the `primary` omit the transaction from `recover`. A `lagging` server
   * carries out decisions, a `standby` rejects them, and a `wrong` one accepts them without any effect.
   */
  server = "primary";
  backup = undefined;
  /** History: whether the log has forgotten a commit, and whether a failover has brought one back. */
  hasForgotten = false;
  hasLostCommit = false;
  hasToldOfGap = false;

  actions() {
    const { sites, servers = [] } = this.setup;
    const own = ["replace", ...servers.map((server) => `failOver ${server}`)];
    if (this.votes.length > 0 || this.starts > 1) own.push("lateWork");
    if (!sites.includes(this.id) && this.state === undefined) own.push("adopt");
    own.push(this.backup === undefined ? "backUp" : "restore");
    if (this.setup.newAcceptors && this.log.acceptorsChangedAt === 0) own.push("changeAcceptors");
    if (this.state === "committed" && this.recoversAgain) own.push("loseCommit");
    if (this.log.recent.size > 0 && this.log.commits.size === 0) own.push("evictLatest", "evictAll");
    const free = this.server === "primary" ? [] : [{ name: "reachPrimary" }];
    return [...super.actions(), ...free, ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  perform(effect) {
    if (effect.type === "unanswerable") {
      this.hasToldOfGap ||= effect.cause === "forgotten";
      this.reach("operator is told");
      this.reach(`operator is told: ${effect.cause}`);
    } else super.perform(effect);
  }

  tell(ending) {
    this.reach("acceptor is younger than the transaction", /older than/.test(ending.error?.message));
    super.tell(ending);
  }

  complete(effect) {
    const { participants } = this.core;
    const type = effect.task?.type;
    if (type === undefined || this.server === "primary") return super.complete(effect);
    if (type === "recover") return participants.recovered("store", [], this.now);
    this.reach(`${this.server} server gets the commit`, type === "commit" && this.state === "prepared");
    if (this.server === "lagging") super.complete(effect);
    else if (this.server === "wrong") participants.followed("store", this.transaction, this.now);
    else if (type === "commit") {
      demand(participants.isConfirming("store", this.transaction), "a node knows an omitted transaction");
      participants.failed("store", this.transaction);
    }
  }

  failOver(server) {
    this.server = server;
    this.restart();
  }

  reachPrimary() {
    this.server = "primary";
    this.perform({ type: "task", name: "store", task: { type: "recover" } });
  }

  /** Finds the transaction in a shared participant. The scope's script must have prepared it through another node. */
  adopt() {
    this.state = "prepared";
    this.reach("another node adopts the transaction");
    this.reachPrimary();
  }

  /** Later commits displace this one from the log's lists. */
  evictLatest() {
    this.reach("log discards the commit");
    this.hasForgotten = true;
    forgetCommits(this.log.recent, 0);
  }

  evictAll() {
    this.evictLatest();
    this.log.unverified.clear();
  }

  /** A failover to a lagging replica, which has the transaction only as prepared. */
  loseCommit() {
    this.reach("failover brings a commit back");
    this.hasLostCommit = true;
    this.state = "prepared";
    this.reachPrimary();
  }

  /** Starts with an empty folder. */
  replace() {
    this.reach("folder with an attempt is lost", this.view().disk.membership?.standing.attempt > 0);
    this.startWith({});
  }

  backUp() {
    this.backup = structuredClone({ ...this.log });
  }

  /** Does to the copy what `CoordinatorLog` does. */
  restore() {
    const { memberships, ...rest } = structuredClone(this.backup);
    this.reach("copy lacks a commit", rest.recent.size < this.log.recent.size);
    const attemptIn = (map) => map.get(this.transaction)?.standing.attempt ?? 0;
    this.reach("copy lacks an attempt", attemptIn(memberships) < attemptIn(this.log.memberships));
    for (const [id, one] of memberships) if (!one.decided) memberships.set(id, { ...one, unsure: true });
    this.startWith({ ...rest, memberships });
  }

  startWith(records) {
    const { acceptorsChangedAt } = this.log;
    const identity = { name: `log${this.starts}`, createdAt: 1_000 * (this.starts + 1), acceptorsChangedAt };
    this.log = Object.assign(new Log(), records, identity);
    this.restart();
  }

  changeAcceptors() {
    this.reach("acceptors change while a participant is in doubt", this.state === "prepared");
    this.log.acceptorsChangedAt = 1_001;
    this.restart();
  }

  /** A copy of the first operation arrives. `RemoteWork` starts or rejects it before its first `await`. */
  lateWork() {
    this.reach("work arrives for an omitted vote", this.state === "prepared" && this.server !== "primary");
    const request = { transaction: this.transaction, participant: "store", leaseMs, life: 1, number: 1 };
    const parts = { host: { clock: { now: () => this.now } }, core: this.core, incarnation: this.starts };
    const handlers = [];
    new RemoteWork(
      parts,
      { serve: (_, handler) => handlers.push(handler) },
      { isPending: () => false },
      async () => this.work(),
    );
    handlers[0](request);
  }

  view() {
    const { createdAt, acceptorsChangedAt, recent, unverified } = this.log;
    const { server, hasForgotten, hasLostCommit, hasToldOfGap } = this;
    const isReplaced = createdAt > 0 || acceptorsChangedAt > 0;
    const remembered = [recent.size, unverified.size];
    return { ...super.view(), server, isReplaced, hasForgotten, hasLostCommit, hasToldOfGap, remembered };
  }
}
