// Small scopes in which `b` finds the branch that `a` has prepared in a database that both use. `c` has the log of decisions.
import { demand } from "@coterie/test-support/search/search";
import { takeoverName } from "../../src/core/transaction-id.ts";
import { commitScope } from "./commit-scope.ts";
import { OperatedNode } from "./operated-node.ts";

const name = takeoverName("store");

class TakeoverNode extends OperatedNode {
  isRegistered = false;
  /** Whether the log was replaced. */
  isReplaced = false;

  open() {
    const isSurvivor = this.id === "b";
    const run = this.id === "a" && this.starts === 1 ? this.setup.run : "Other";
    const deployment = { name: (isSurvivor && this.setup.survivorsName) || "shop", run };
    return super.open({ deployment, ...(isSurvivor && { names: [name], shared: new Set([name]) }) });
  }

  actions() {
    return [...super.actions(), { name: "list", kind: "list" }, { name: "replaceLog", kind: "replaceLog" }];
  }

  /** The survivor's search finds the branch. */
  list() {
    const { participants } = this.core;
    participants.recovered(name, [{ transaction: this.transaction, participants: [] }], this.now);
    if ([...participants.inDoubt()].length === 0) return;
    demand(!this.setup.isForeign, "a node takes over a branch that its log does not decide");
    this.state ??= "prepared";
  }

  replaceLog() {
    Object.assign(this, { isRegistered: false, logged: undefined, isReplaced: true });
  }

  receive(from, message) {
    this.reach("log denies the registration", message.kind.$case === "registered" && !message.kind.value);
    this.reach("coordinator holds the survivor back", this.id === "b" && message.kind.$case === "wait");
    super.receive(from, message);
  }

  perform(effect) {
    if (effect.type === "look-up") this.begin("log", effect);
    else if (effect.type === "unanswerable") this.reach("operator is told");
    else super.perform(effect);
  }

  complete(effect) {
    const { type, transaction, asker, task } = effect;
    const { decisions, participants } = this.core;
    if (type === "look-up")
      decisions.lookedUp(asker, transaction, this.isRegistered && transaction.startsWith("shop@a:Run."));
    else if (type === "decide" && effect.registration && !this.isRegistered && this.logged === undefined)
      decisions.lookedUp(asker, transaction, false);
    else if (type === "decide" && transaction !== this.transaction) {
      this.isRegistered ||= !this.isReplaced;
      decisions.answered(asker, transaction, true);
    } else if (this.id !== "b" || type !== "task") {
      demand(
        task?.type !== "prepare" ||
          this.id !== "c" ||
          this.isRegistered ||
          this.isReplaced ||
          !this.setup.run,
        "a participant prepares before the run is registered",
      );
      super.complete(effect);
    } else if (task.type === "recover") participants.recovered(name, [], this.now);
    else {
      this.state = task.type === "commit" ? "committed" : "aborted";
      this.reach(`survivor has ${this.state}`);
      participants.followed(name, task.transaction, this.now);
    }
  }

  view() {
    return { ...super.view(), isReplaced: this.isReplaced };
  }
}

const setup = { voters: "c", run: "Run" };
const prepared = (scene) => {
  scene.settle("ac", /decide|outcome/);
  scene.settle("ac", /prepare/);
};

export const takeoverScopes = [
  {
    name: "takeover-registration",
    budgets: { "timeout a": 1, "stall ac": 1, giveUp: 1 },
    situations: ["caller sees the commit"],
  },
  {
    name: "takeover",
    prepare: prepared,
    budgets: { "list b": 2, "suspect b": 1, "stall bc": 1 },
    lost: /done/,
    situations: ["survivor has committed", "survivor has aborted", "coordinator holds the survivor back"],
  },
  {
    name: "takeover-owner-returns",
    prepare: prepared,
    budgets: { "list b": 2, "suspect ab": 1, "crash a": 1, "stall a": 1 },
    lost: /done|wait/,
    situations: ["survivor has committed", "survivor has aborted", "participant recovers its vote"],
  },
  {
    name: "takeover-other-deployment",
    setup: { ...setup, survivorsName: "copy", isForeign: true },
    prepare: prepared,
    budgets: { "list b": 2, "suspect b": 1 },
    situations: ["log denies the registration"],
  },
  {
    name: "takeover-new-log",
    setup: { ...setup, isForeign: true },
    prepare(scene) {
      prepared(scene);
      scene.settle("ac", /yes/);
      scene.settle("ac", /decide/);
      scene.act("c", "suspect");
      scene.act("a", "restart");
      scene.act("c", "replaceLog");
    },
    budgets: { "list b": 2, "suspect ab": 2, "stall a": 1 },
    lost: /outcome|decision/,
    situations: ["log denies the registration", "operator is told"],
  },
].map((scope) =>
  commitScope({ termination: "replicated", sites: "ac", Node: TakeoverNode, setup, ...scope }),
);
