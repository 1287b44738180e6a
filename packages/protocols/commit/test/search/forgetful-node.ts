import { demand } from "@coterie/test-support/search/search";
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

  actions() {
    const { sites, servers = [] } = this.setup;
    const own = ["replace", ...servers.map((server) => `failOver ${server}`)];
    if (this.votes.length > 0 || this.starts > 1) own.push("lateWork");
    if (!sites.includes(this.id) && this.state === undefined) own.push("adopt");
    if (this.log.latest.size > 0 && this.log.commits.size === 0) own.push("evictLatest", "evictAll");
    const free = this.server === "primary" ? [] : [{ name: "reachPrimary" }];
    return [...super.actions(), ...free, ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  perform(effect) {
    if (effect.type === "unanswerable") this.reach("operator is told");
    else super.perform(effect);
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
    this.log.latest.clear();
  }

  evictAll() {
    this.evictLatest();
    this.log.unverified.clear();
  }

  /** Starts with an empty folder. Paxos Commit tolerates that only from ten seconds after the transaction's start. */
  replace() {
    this.reach("folder with an attempt is lost", this.view().disk.membership?.standing.attempt > 0);
    const createdAt = this.setup.termination === "paxos" ? 11_001 : 1_001;
    this.log = Object.assign(new Log(), { name: `log${this.starts}`, createdAt });
    this.restart();
  }

  /** A copy of the first operation arrives. `RemoteWork` starts or rejects it before its first `await`. */
  lateWork() {
    this.reach("work arrives for an omitted vote", this.state === "prepared" && this.server !== "primary");
    const request = { transaction: this.transaction, participant: "store", leaseMs, life: 1, number: 1 };
    const parts = { host: { clock: { now: () => this.now } }, core: this.core, incarnation: this.starts };
    const handlers = [];
    new RemoteWork(parts, { serve: (_, handler) => handlers.push(handler) }, async () => this.work());
    handlers[0](request);
  }

  view() {
    const { createdAt, latest, unverified } = this.log;
    const remembered = [latest.size, unverified.size];
    return { ...super.view(), server: this.server, isReplaced: createdAt > 0, remembered };
  }
}
