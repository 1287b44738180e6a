import { seededRandom } from "@coterie/host";
import test from "ava";
import { quorumsOf } from "../../src/core/quorums.ts";
import { begin, promised } from "../../src/core/synod/proposer.ts";
import { SynodCore, type SynodEffect } from "../../src/core/synod/synod-core.ts";
import type { SynodMessage, SynodRecord } from "../../src/gen/synod.ts";
import { founded } from "../support/seats.ts";

const ids = ["a", "b", "c"];
const value = (text: string) => new TextEncoder().encode(text);
const text = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes);

/** Three nodes whose messages wait in `mail` until a test delivers them. */
class Table {
  readonly cores: Map<string, SynodCore> = new Map();
  readonly disks: Map<string, SynodRecord> = new Map();
  mail: { from: string; to: string; message: SynodMessage }[] = [];
  now = 0;

  constructor(options: { distinguished?: string } = {}) {
    for (const id of ids) this.start(id, options);
  }

  start(id: string, { distinguished }: { distinguished?: string } = {}, life = 1) {
    const options = {
      id,
      life,
      lives: life,
      acceptors: ids,
      learners: ids,
      quorums: quorumsOf(3),
      distinguished,
      retryMs: 100,
    };
    this.cores.set(
      id,
      new SynodCore(options, seededRandom(`${id}${life}`), this.disks.get(id) ?? founded(id, ids)),
    );
  }

  /** Carries out the effects of a node. Without `stores`, its writes are not completed yet. */
  drain(id: string, stores = true) {
    const carry = (effect: SynodEffect) => {
      if (effect.type === "send") this.mail.push({ from: id, to: effect.to, message: effect.message });
      if (effect.type !== "persist" || !stores) return;
      for (const record of effect.records) this.disks.set(id, record);
      effect.whenDurable.forEach(carry);
    };
    this.cores.get(id)!.drain().forEach(carry);
  }

  /** Delivers all messages and the answers to them, except those that `arrives` rejects. */
  settle(arrives: (mail: Table["mail"][number]) => boolean = () => true) {
    for (const id of ids) this.drain(id);
    while (this.mail.length > 0) {
      const next = this.mail.shift()!;
      if (!arrives(next)) continue;
      this.cores.get(next.to)!.receive(next.from, next.message, this.now);
      this.drain(next.to);
    }
  }

  get chosen() {
    return ids.map((id) => text(this.cores.get(id)!.chosen));
  }
}

test("one proposal is chosen, and all nodes learn it", (t) => {
  const table = new Table();
  table.cores.get("a")!.propose(value("blue"), 0);
  table.settle();
  t.deepEqual(table.chosen, ["blue", "blue", "blue"]);
  table.cores.get("b")!.propose(value("red"), 1);
  table.settle();
  t.deepEqual(table.chosen, ["blue", "blue", "blue"]);
});

test("nothing is promised or accepted before it is on disk", (t) => {
  const table = new Table();
  table.cores.get("a")!.propose(value("blue"), 0);
  table.drain("a");
  for (const { from, to, message } of table.mail.splice(0)) table.cores.get(to)!.receive(from, message, 0);
  for (const id of ids) table.drain(id, false);
  t.deepEqual(table.mail, []);
});

for (const kind of ["prepare", "promise", "accept", "accepted", "chosen"])
  test(`a value is chosen although ${kind} messages are lost`, (t) => {
    const table = new Table();
    table.cores.get("a")!.propose(value("blue"), 0);
    for (const id of ids) table.cores.get(id)!.learn(0);
    let lost = 0;
    table.settle(({ message }) => message.body?.$case !== kind || lost++ >= 4);
    for (let i = 0; i < 20; i++) {
      table.now += 200;
      for (const core of table.cores.values()) core.advance(table.now);
      table.settle();
    }
    t.true(lost > 0);
    t.deepEqual(table.chosen, ["blue", "blue", "blue"]);
  });

test("two competing proposers come to an end", (t) => {
  const table = new Table();
  // Each prepare arrives before the other's accepts. Without random pauses, this would go on for ever.
  for (const id of ids) table.cores.get(id)!.propose(value(id), 0);
  table.settle();
  for (; table.now < 10_000 && table.chosen.includes(undefined); table.now += 5) {
    for (const core of table.cores.values()) core.advance(table.now);
    table.settle();
  }
  t.is(new Set(table.chosen).size, 1);
  t.truthy(table.chosen[0]);
});

test("a proposer finds an earlier accepted value, even after all nodes have restarted", (t) => {
  const table = new Table();
  table.cores.get("a")!.propose(value("blue"), 0);
  // Two acceptors accept the value, but all their answers are lost.
  table.settle(
    ({ to, message: { body } }) => body?.$case !== "accepted" && !(body?.$case === "accept" && to === "c"),
  );
  t.deepEqual(table.chosen, [undefined, undefined, undefined]);
  for (const id of ids) table.start(id, {}, 2);
  table.cores.get("c")!.propose(value("red"), 0);
  table.settle();
  t.deepEqual(table.chosen, ["blue", "blue", "blue"]);
});

test("the distinguished proposer proposes for the others, which propose themselves if it is silent", (t) => {
  const table = new Table({ distinguished: "a" });
  table.cores.get("b")!.propose(value("blue"), 0);
  table.drain("b");
  t.deepEqual(
    table.mail.map(({ to, message }) => [to, message.body?.$case]),
    [["a", "suggest"]],
  );
  const withoutA = ({ from, to }: { from: string; to: string }) => from !== "a" && to !== "a";
  table.settle(withoutA);
  table.now = 10_000;
  table.cores.get("b")!.advance(table.now);
  table.settle(withoutA);
  t.deepEqual(table.chosen, [undefined, "blue", "blue"]);
});

test("quorums that may not intersect are rejected", (t) => {
  t.deepEqual(quorumsOf(5), { prepare: 3, accept: 3 });
  t.deepEqual(quorumsOf(4), { prepare: 2, accept: 3 });
  t.deepEqual(quorumsOf(5, { accept: 2 }), { prepare: 4, accept: 2 });
  t.deepEqual(quorumsOf(5, { prepare: 5 }), { prepare: 5, accept: 1 });
  t.throws(() => quorumsOf(5, { prepare: 3, accept: 2 }), { code: "PAXOS_OPTION", message: /more than 5/ });
  t.throws(() => quorumsOf(3, { accept: 4 }), { code: "PAXOS_OPTION" });
  t.throws(() => quorumsOf(3, { accept: Number.NaN }), { code: "PAXOS_OPTION" });
});

test("promises of an earlier ballot do not count", (t) => {
  const ballot = (number: number) => ({ number, priority: 0, node: "a", life: 1 });
  const proposer = begin(ballot(2), value("blue"));
  t.is(promised(proposer, "b", ballot(1), undefined, quorumsOf(3)).promises.size, 0);
  t.is(promised(proposer, "b", ballot(2), undefined, quorumsOf(3)).promises.size, 1);
});

test("a promise survives a restart", (t) => {
  const table = new Table();
  const ballot = (number: number) => ({ number, priority: 0, node: "b", life: 1 });
  const quorums = `${ids.join()}/2/2`;
  const ask = (body: SynodMessage["body"]) => {
    table.cores.get("a")!.receive("b", { body, quorums, charter: "10,20,30" }, 0);
    table.drain("a");
    return table.mail.splice(0).map(({ message }) => message.body?.$case);
  };
  t.deepEqual(ask({ $case: "prepare", value: ballot(2) }), ["promise"]);
  table.start("a", {}, 2);
  t.deepEqual(ask({ $case: "accept", value: { ballot: ballot(1), value: value("red") } }), ["refused"]);
});
