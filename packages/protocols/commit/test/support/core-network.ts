import { seededRandom } from "@coterie/host";
import { TimedCores } from "@coterie/test-support/timed-cores";
import { hasCommit, noCommits, rememberCommit } from "../../src/core/recent-commits.ts";
import { decisionMachine } from "../../src/core/replicated/decision-machine.ts";
import { startOf } from "../../src/core/transaction-id.ts";
import { newCore } from "./core.ts";

/** What a node's log contains after a restart. */
export class Log {
  name = "log";
  createdAt = 0;
  acceptorsChangedAt = 0;
  recent = noCommits();
  unverified = new Set();
  commits = new Map();
  promises = new Map();
  heuristics = new Map();
  memberships = new Map();
  horizon = 0;

  hasCommitted(id) {
    return hasCommit(this.recent, id) || this.unverified.has(id);
  }

  write({ kind: { $case, value } }) {
    if ($case === "commit") rememberCommit(this.recent, value.transaction, value.participants);
    if ($case === "unverified") for (const id of value.transactions) this.unverified.add(id);
    if ($case === "commit") this.commits.set(value.transaction, value);
    else if ($case === "promised") this.promises.set(value.transaction, value);
    else if ($case === "membership") this.memberships.set(value.transaction, value);
    else if ($case === "heuristic") this.heuristics.set(value.transaction, value);
    else if ($case === "settled") this.heuristics.delete(value.transaction);
    else if ($case === "horizon") {
      this.horizon = value;
      for (const [id, { decided }] of this.memberships)
        if (decided && startOf(id) <= value) this.memberships.delete(id);
    }
    if ($case === "ended") this.commits.delete(value);
    if ($case === "commit" || $case === "ended")
      this.promises.delete($case === "ended" ? value : value.transaction);
  }
}

/** Nodes without hosts, each with one participant. Messages, writes and the participants' tasks take virtual time. */
export class CoreNetwork extends TimedCores {
  sent = 0;
  loss = 0;
  duplicate = 0;
  delayMsMax = 5;
  /** The probability that a participant fails to commit, to abort or to recover. The core must try again. */
  failures = 0;
  /** The last state that each participant has reported, by node and transaction. */
  steps = new Map();
  /** The outcomes that callers got, by transaction. */
  endings = new Map();
  /** Each participant's part in each transaction: `prepared`, `committed`, `aborted` or `read-only`. */
  states = new Map();
  /** Decides how a participant votes: `(node, transaction) => vote`. */
  vote = () => "yes";
  damages = [];
  #logs = new Map();
  #epochs = new Map();
  #options;
  #random;
  #decisions = decisionMachine();
  #decided = 0;

  constructor(ids, options, seed = 1) {
    super();
    this.ids = ids;
    this.#options = options;
    this.#random = seededRandom(seed);
    for (const id of ids) {
      this.#logs.set(id, new Log());
      this.states.set(id, new Map());
      this.start(id);
    }
  }

  start(id) {
    const log = this.#logs.get(id);
    const epoch = (this.#epochs.get(id) ?? 0) + 1;
    this.#epochs.set(id, epoch);
    const options = {
      ...{ incarnation: epoch, firstSerial: epoch * 1_000 },
      ...{ undelivered: [...log.commits.values()], promises: [...log.promises.values()] },
      ...{ memberships: [...log.memberships.values()], horizon: log.horizon },
      ...{ heuristics: [...log.heuristics.values()], rememberedMax: 1_000, membershipsMax: 1_000 },
      observe: (transaction, state, participant) => {
        if (participant !== undefined) this.steps.set(`${id} ${transaction}`, state);
      },
      ...this.#options,
    };
    const core = newCore(id, options, this.now);
    this.cores.set(id, core);
    this.drain(id);
  }

  /** Work that is not prepared is lost. */
  crash(id) {
    this.cores.delete(id);
    for (const branch of [...this.steps.keys()]) if (branch.startsWith(`${id} `)) this.steps.delete(branch);
  }

  /** Begins a transaction with an operation at each of these nodes, and asks for the votes. */
  begin(id, sites, { key = "", patienceMs = 2_000 } = {}) {
    const { coordinator } = this.cores.get(id);
    const transaction = coordinator.begin(key, 1_000 + Math.floor(this.now), this.now);
    let isComplete = true;
    // Two operations at each node.
    for (const site of [...sites, ...sites]) {
      coordinator.enlist(transaction, { node: site, name: "store" });
      const didWork = this.cores.get(site)?.participants.work("store", transaction, patienceMs, this.now);
      if (didWork)
        coordinator.operationDone(transaction, { node: site, name: "store" }, this.#epochs.get(site));
      else isComplete = false;
    }
    if (isComplete) coordinator.commit(transaction, this.now, this.now + patienceMs);
    else coordinator.giveUp(transaction, "refused");
    this.drain(id);
    for (const site of sites) if (this.cores.has(site)) this.drain(site);
    return transaction;
  }

  /** Lets the caller stop waiting. */
  giveUp(id, transaction) {
    const ending = this.cores.get(id)?.coordinator.giveUp(transaction, "timeout");
    if (this.cores.has(id)) this.drain(id);
    return ending;
  }

  drain(id) {
    const core = this.cores.get(id);
    for (let effects = core.drain(); effects.length > 0; effects = core.drain())
      for (const effect of effects) this.#carryOut(id, core, effect);
  }

  /** Does something at a node after a short time, unless the node has crashed by then. */
  #soon(id, core, act) {
    this.later(this.#random.float(), () => {
      if (this.cores.get(id) !== core) return;
      act();
      this.drain(id);
    });
  }

  #carryOut(id, core, effect) {
    const { type, transaction } = effect;
    if (type === "send") this.#send(id, effect);
    else if (type === "persist")
      this.#soon(id, core, () => {
        for (const record of effect.records) this.#logs.get(id).write(record);
        for (const next of effect.whenDurable) this.#carryOut(id, core, next);
      });
    else if (type === "task") this.#soon(id, core, () => this.#perform(id, core, effect.task));
    else if (type === "decided") core.coordinator.decided(transaction, this.now);
    else if (type === "commit-alone") this.#soon(id, core, () => this.#commitAlone(id, core, effect));
    else if (type === "forced") core.participants.forced(effect.name, transaction);
    else if (type === "ended") this.endings.set(effect.ending.transaction, effect.ending);
    else if (type === "damage") this.damages.push({ id, transaction, commit: effect.commit });
    else if (type === "tell-age") core.decisions.tellAge(effect.asker, transaction, 0);
    else if (type === "decide") {
      const { commit, ended, participants, asker } = effect;
      const at = { index: ++this.#decided, time: this.now, term: 1 };
      const holds = this.#decisions.apply({ transaction, commit, ended, participants }, at);
      core.decisions.answered(asker, transaction, holds);
    } else throw new Error(`unexpected effect ${type}`);
  }

  /** The participant of a node, which stores everything at once. */
  #perform(id, { participants }, { type, transaction }) {
    const states = this.states.get(id);
    if (type !== "prepare" && this.#random.float() < this.failures) return;
    if (type === "recover") {
      const prepared = [...states].filter(([, state]) => state === "prepared");
      return participants.recovered(
        "store",
        prepared.map(([transaction]) => ({ transaction, participants: [] })),
        this.now,
      );
    }
    if (type === "prepare") {
      const vote = this.vote(id, transaction);
      if (vote === "yes") states.set(transaction, "prepared");
      else if (vote === "read-only") states.set(transaction, vote);
      return participants.prepared("store", transaction, vote, this.now);
    }
    const before = states.get(transaction);
    const after = type === "commit" ? "committed" : "aborted";
    if ((before === "committed" || before === "aborted") && before !== after)
      throw new Error(`${id} has ${before} ${transaction}, and shall be told: ${type}`);
    if (type === "commit" && before === undefined) throw new Error(`${id} commits without a vote`);
    states.set(transaction, after);
    participants.followed("store", transaction, this.now);
  }

  #commitAlone(id, { coordinator, participants }, { transaction, operations }) {
    const isOpen = participants.commitAlone("store", transaction, operations);
    if (isOpen) {
      this.states.get(id).set(transaction, "committed");
      participants.committedAlone("store", transaction, true, this.now);
    }
    coordinator.decidedAlone(transaction, isOpen ? undefined : { reason: "refused", error: undefined });
  }

  #send(from, { to, message }) {
    this.sent++;
    const copies =
      (this.#random.float() < this.loss ? 0 : 1) + (this.#random.float() < this.duplicate ? 1 : 0);
    for (let i = 0; i < copies; i++)
      this.later(this.#random.float() * this.delayMsMax, () => {
        if (!this.cores.has(to)) return;
        this.cores.get(to).receive(from, message, this.now);
        this.drain(to);
      });
  }
}
