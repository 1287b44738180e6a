import { seededRandom } from "@coterie/host";
import test from "ava";
import { quorumsOf } from "../../src/core/quorums.ts";
import { SynodCore } from "../../src/core/synod/synod-core.ts";
import { founded } from "../support/seats.ts";

const acceptors = ["a", "b", "c"];
/** The last two propose and learn, and are no acceptors. */
const ids = [...acceptors, "p", "q"];

/** Nodes whose messages and writes the test delivers in any order. */
class Schedule {
  now = 0;
  mail = [];
  nodes = new Map();
  proposed = new Set();
  chosen = new Set();

  constructor(seed, options) {
    this.random = seededRandom(`synod/${seed}`);
    this.options = { acceptors, learners: acceptors, quorums: quorumsOf(3), retryMs: 100, ...options };
    for (const id of ids) this.start(id, 1);
  }

  start(id, life) {
    const disk = this.nodes.get(id)?.disk ?? founded(id, acceptors);
    const random = seededRandom(`${id}/${life}`);
    const core = new SynodCore({ ...this.options, id, life, lives: life }, random, disk);
    this.nodes.set(id, { core, disk, life, writing: [], asked: false });
  }

  drain(id) {
    const node = this.nodes.get(id);
    const carry = (effect) => {
      if (effect.type === "send") this.mail.push({ from: id, to: effect.to, message: effect.message });
      else if (effect.type === "persist") node.writing.push(effect);
      else this.chosen.add(Buffer.from(effect.value).toString());
    };
    for (const effect of node.core.drain()) carry(effect);
  }

  write(id) {
    const node = this.nodes.get(id);
    const write = node.writing.shift();
    if (write === undefined) return;
    node.disk = write.records.at(-1);
    for (const effect of write.whenDurable)
      if (effect.type === "send") this.mail.push({ from: id, to: effect.to, message: effect.message });
      else this.chosen.add(Buffer.from(effect.value).toString());
  }

  deliver(at) {
    const [{ from, to, message }] = this.mail.splice(at, 1);
    this.nodes.get(to).core.receive(from, message, this.now);
    this.drain(to);
  }

  ask(id, proposes) {
    const node = this.nodes.get(id);
    node.asked = true;
    if (proposes) {
      this.proposed.add(`${id}${node.life}`);
      node.core.propose(Buffer.from(`${id}${node.life}`), this.now);
    } else node.core.learn(this.now);
  }

  pass(id, ms) {
    this.now += ms;
    this.nodes.get(id).core.advance(this.now);
  }

  step() {
    const { random } = this;
    const id = ids[random.between(0, ids.length - 1)];
    const node = this.nodes.get(id);
    const choice = random.between(1, 100);
    if (choice <= 50 && this.mail.length > 0) {
      const at = random.between(0, this.mail.length - 1);
      if (choice <= 5) this.mail.push(this.mail[at]);
      if (choice > 8) this.deliver(at);
      else if (choice > 5) this.mail.splice(at, 1);
    } else if (choice <= 80) this.write(id);
    else if (choice <= 92) this.pass(id, random.between(0, 100));
    else if (choice <= 97) this.ask(id, choice > 94);
    else if (choice === 98) this.start(id, node.life + 1);
    this.drain(id);
  }

  /** From now on, nothing is lost. Returns the nodes that have asked and do not know the value. */
  heal() {
    this.ask("q", true);
    this.drain("q");
    const waiting = () => ids.filter((id) => this.nodes.get(id).asked && !this.nodes.get(id).core.chosen);
    for (let round = 0; round < 200 && waiting().length > 0; round++) {
      this.now += 50;
      for (const id of ids) {
        this.nodes.get(id).core.advance(this.now);
        this.drain(id);
      }
      for (
        let i = 0;
        i < 1_000 && (this.mail.length > 0 || ids.some((id) => this.nodes.get(id).writing.length > 0));
        i++
      ) {
        for (const id of ids) this.write(id);
        if (this.mail.length > 0) this.deliver(0);
      }
    }
    return waiting();
  }
}

for (const [name, options] of [
  ["three acceptors", {}],
  ["a distinguished proposer", { distinguished: "p" }],
  ["quorums of different sizes", { quorums: quorumsOf(3, { accept: 1 }) }],
])
  test(`with ${name}, one value is chosen in any order of messages, writes and restarts, and all that ask learn it`, (t) => {
    for (let seed = 1; seed <= 25; seed++) {
      const schedule = new Schedule(seed, options);
      for (let step = 0; step < 150; step++) schedule.step();
      t.deepEqual(schedule.heal(), [], `seed ${seed}`);
      const [value, ...others] = schedule.chosen;
      t.deepEqual(others, [], `seed ${seed}: two values`);
      t.true(schedule.proposed.has(value), `seed ${seed}: ${value} was not proposed`);
    }
  });

test("a proposer that is no acceptor learns the chosen value without another attempt", (t) => {
  const schedule = new Schedule(1, {});
  schedule.ask("p", true);
  schedule.drain("p");
  for (let i = 0; i < 200; i++) {
    if (schedule.mail.length > 0) schedule.deliver(0);
    for (const id of ids) schedule.write(id);
  }
  for (const id of ["a", "b", "c", "p"])
    t.is(Buffer.from(schedule.nodes.get(id).core.chosen).toString(), "p1");
});
