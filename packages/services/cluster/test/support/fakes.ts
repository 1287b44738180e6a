// What surrounds the parts of the node a, with a state that the test sets.

import { seededRandom } from "@coterie/host";
import { NodeHealth } from "@coterie/node-kit";
import { report, statusOfAll } from "@coterie/service-kit/internal/node";
import { memoryDisk } from "@coterie/storage";
import { ManualClock } from "@coterie/test-support";
import { ShardKeeper } from "../../src/node/members/shard-keeper.ts";

export { outcomeOf } from "@coterie/test-support";

/** A member of a group. It lists the calls that it gets, and `answer` gives their outcome. */
export class FakeGroup {
  calls = [];
  answer = async () => {};
  /** Members that lack entries, with their last index. */
  matches = {};
  folder = { mark: 1 };

  constructor(voters = "abc", learners = "", state = {}) {
    const indexes = { term: 1, commitIndex: 9, appliedIndex: 9, membersIndex: 5 };
    Object.assign(this, { id: "a", role: "leader", leader: "a", ...indexes, ...state });
    this.become(voters, learners);
    const changes = ["addLearner", "remove", "replace", "changeMembers"];
    for (const name of [...changes, "barrier", "verifyLeader", "transferLeadership", "propose"])
      this[name] = (...values) => {
        this.calls.push([name, ...values]);
        return this.answer(name, ...values);
      };
  }

  become(voters, learners = "") {
    [this.voters, this.learners] = [[...voters], [...learners]];
  }

  status() {
    return { ...this };
  }

  inspect() {
    const { voters, learners, isJoint = false } = this;
    return {
      ...this,
      members: {
        voters,
        learners,
        isJoint,
        all: [...voters, ...learners],
        isVoter: (id) => voters.includes(id),
      },
      matchIndex: (id) => this.matches[id] ?? this.commitIndex,
    };
  }

  on() {
    return () => {};
  }

  metrics() {
    return {};
  }
}

export class FakeMembership {
  updates = 0;
  hasLeft = false;
  #members = new Map();

  /** Changes what gossip knows about these nodes. Their first process has the number 7. */
  set(ids, state = "alive", metadata = {}) {
    for (const id of ids) {
      const known = this.member(id)?.metadata ?? { epoch: "7", version: "" };
      this.#members.set(id, { id, address: `at ${id}`, state, metadata: { ...known, ...metadata } });
    }
  }

  on() {
    return () => {};
  }

  remove(id) {
    this.set([id], "left");
  }

  forget(id) {
    this.#members.delete(id);
  }

  get self() {
    return this.member("a");
  }

  member(id) {
    return this.#members.get(id);
  }

  members() {
    return [...this.#members.values()];
  }

  alive() {
    return this.members().filter(({ state }) => state === "alive" || state === "suspect");
  }

  update(metadata) {
    this.updates++;
    this.#members.set("a", { ...this.self, metadata });
  }

  async leave() {
    this.hasLeft = true;
  }
}

/** The nodes in `up` are alive. Other nodes report the same groups as this one, unless `answers` has a function for them. */
export function surroundings(up = "abc", named = { cluster: new FakeGroup() }) {
  const [clock, membership, failure] = [
    new ManualClock(1_000_000),
    new FakeMembership(),
    new AbortController(),
  ];
  const [sent, warnings, receivers, served, answers] = [[], [], new Map(), new Map(), {}];
  const groups = new Map(Object.entries(named));
  membership.set(up);
  const open = (name) => ({
    send: (to, message) => sent.push(`${to}: ${message}`),
    receive: (receiver) => receivers.set(name, receiver),
    [Symbol.dispose]: () => receivers.delete(name),
  });
  const warn = (text) => void warnings.push(text);
  const host = {
    ...{ id: "a", clock, warn, transport: { open }, disk: memoryDisk(), random: seededRandom(1) },
    health: new NodeHealth({ clock, warn }),
    measure: () => () => {},
    metrics: () => ({}),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
  };
  const rpc = {
    serve: (method, handler) => served.set(method, handler),
    async call(id, method, request, wait) {
      if (answers[id]) return answers[id](method, request, wait);
      if (method !== report || !membership.alive().some((one) => one.id === id)) return silent();
      return statusOfAll(groups);
    },
  };
  const shards = new ShardKeeper({ host, membership, groups, sharding: () => undefined });
  return { host, clock, membership, groups, shards, rpc, answers, served, sent, warnings, receivers };
}

export const silent = () => Promise.reject(new Error("No answer."));
export const never = () => new Promise(() => {});
