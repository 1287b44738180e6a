import { seededRandom } from "@coterie/host";
import test from "ava";
import * as fc from "fast-check";
import { SwimDetector } from "../../src/core/failure-detector/swim-detector.ts";
import { MemberList } from "../../src/core/membership/member-list.ts";
import { MembershipCore } from "../../src/core/membership/membership-core.ts";
import { compareRecords } from "../../src/core/membership/precedence.ts";
import { membershipSettings } from "../../src/core/membership/settings.ts";
import { Message, State } from "../../src/gen/membership.ts";

const nothing = new Uint8Array(0);
const { ALIVE, SUSPECT, DEAD, LEFT } = State;

const recordOf = (id, state = ALIVE, more = {}) => {
  const at = { id, address: `memory://${id}`, incarnation: 1 };
  return { ...at, state, metadata: nothing, accuser: "", ...more };
};

/** One member, driven by hand. `preset` and the seeds are options like the settings. */
class One {
  now = 0;

  constructor({ seeds = [], ...changes } = {}) {
    this.settings = membershipSettings("lan", changes);
    const parts = { id: "me", address: "memory://me", epoch: 1, cluster: 7, metadata: nothing, seeds };
    this.core = new MembershipCore(
      {
        ...parts,
        settings: this.settings,
        random: seededRandom(1),
        detector: (context, health, _, at) => new SwimDetector(this.settings, context, health, at + 100),
      },
      0,
    );
  }

  hear(from, kind, { records = [], events = [], cluster = 7, incarnation = 1 } = {}) {
    this.core.receive(from, { incarnation, records, events, kind, cluster }, this.now);
    return this.take();
  }

  /** Lets time pass. Nothing is late. `areUp`: the other members reply to pings. */
  wait(forMs, areUp = false) {
    const end = this.now + forMs;
    const effects = [];
    while (this.core.deadline <= end) {
      this.now = Math.max(this.now, this.core.deadline);
      this.core.advance(this.now);
      const more = this.core.drain();
      effects.push(...more);
      if (!areUp) continue;
      for (const { to, message } of sends(more, "ping"))
        effects.push(...this.hear(to, { $case: "ack", value: { sequence: message.kind.value.sequence } }));
    }
    this.now = end;
    return effects;
  }

  take() {
    return this.core.drain();
  }

  know(...ids) {
    for (const id of ids) this.hear(id, undefined, { records: [recordOf(id)] });
  }
}

const sends = (effects, $case) =>
  effects.filter(({ type, message }) => type === "send" && message.kind?.$case === $case);
const changes = (effects) =>
  effects.flatMap((one) => (one.type === "member" ? [`${one.record.id} ${one.change}`] : []));
const ping = (sequence, introduce = false) => ({ $case: "ping", value: { sequence, introduce } });

test("a ping is acknowledged, with the member's own record if it is asked for", (t) => {
  const one = new One();
  one.know("a");
  one.wait(10_000, true);
  const [plain] = sends(one.hear("a", ping(5)), "ack");
  t.like(plain, { to: "a", message: { kind: { value: { sequence: 5 } }, records: [], cluster: 7 } });
  const [introduced] = sends(one.hear("a", ping(6, true)), "ack");
  t.deepEqual(introduced.message.records, [one.core.states.own]);
  t.is(introduced.message.incarnation, one.core.states.own.incarnation);
});

test("messages of other clusters, and of a node with the same id, are ignored", (t) => {
  const one = new One();
  t.deepEqual(one.hear("a", ping(1), { cluster: 8, records: [recordOf("b")] }), []);
  t.deepEqual(one.hear("me", ping(1)), []);
  t.is(one.core.metrics().strangers_total, 1);
  t.is(one.core.metrics().members, 1);
});

test("an unknown sender is asked for its record, once in each period", (t) => {
  const one = new One();
  const asked = () => sends(one.hear("a", { $case: "ack", value: { sequence: 99 } }), "ping").length;
  t.deepEqual([asked(), asked()], [1, 0]);
  one.now += one.settings.probeIntervalMs - 1;
  t.is(asked(), 0);
  one.now += 1;
  t.is(asked(), 1);
});

test("a member that hears of its own death or suspicion refutes it, and tells everyone", (t) => {
  for (const state of [SUSPECT, DEAD, LEFT]) {
    const one = new One();
    one.know("a", "b");
    const { incarnation } = one.core.states.own;
    one.hear("a", undefined, { records: [recordOf("me", state, { incarnation: incarnation + 5 })] });
    const { own } = one.core.states;
    t.is(own.state, ALIVE);
    t.true(own.incarnation > incarnation + 6, "the earlier process may have used the next number");
    t.is(one.core.metrics().health_multiplier, 2);
    const told = one.wait(300).filter(({ message }) => message?.records.some((record) => record === own));
    t.true(told.length >= 2);
    one.hear("a", undefined, { records: [recordOf("me", state, { incarnation })] });
    t.is(one.core.states.own, own, "an old claim changes nothing");
    one.hear("a", undefined, { records: [{ ...own, state }] });
    t.like(one.core.states.own, { state: ALIVE, incarnation: own.incarnation + 1 });
  }
});

test("every message to a suspected or dead member begins with that claim", (t) => {
  for (const [buddy, state] of [
    [true, SUSPECT],
    [true, DEAD],
    [false, SUSPECT],
  ]) {
    const one = new One({ buddy });
    one.know("a", "b");
    one.wait(5_000, true);
    one.core.states.merge(recordOf("a", state), "me", "gossip", one.now);
    const [ack] = sends(one.hear("a", ping(1)), "ack");
    t.is(ack.message.records[0].state, state);
    const acks = Array.from({ length: 20 }, (_, i) => sends(one.hear("a", ping(i)), "ack")[0]);
    t.is(acks.at(-1).message.records.length, buddy ? 1 : 0, "also after it was gossiped often enough");
  }
});

test("a dead member still receives gossip for a while, but no member that has left", (t) => {
  const one = new One({ gossipToTheDeadMs: 5_000 });
  one.know("a", "left");
  one.hear("a", undefined, { records: [recordOf("dead", DEAD), recordOf("left", LEFT)] });
  const receivers = () => {
    one.core.states.update(nothing);
    const told = one.wait(600).filter(({ type, message }) => type === "send" && message.kind === undefined);
    return [...new Set(told.map(({ to }) => to))].sort();
  };
  t.deepEqual(receivers(), ["a", "dead"]);
  one.wait(5_000);
  t.deepEqual(receivers(), ["a"]);
});

test("a member that failed long ago is tried once a minute, even by a node that is alone", (t) => {
  const one = new One();
  one.hear("dead", undefined, { records: [recordOf("dead", DEAD)] });
  t.true(sends(one.wait(10_000), "digest").length > 4);
  one.wait(600_000);
  t.is(sends(one.wait(605_000), "digest").length, 10);
});

test("no packet is larger than its limit, however many changes and events wait", (t) => {
  const one = new One({ packetBytesMax: 1_024 });
  const ids = Array.from({ length: 60 }, (_, i) => `member-${i}`);
  for (const id of ids) {
    const records = [recordOf(id, ALIVE, { metadata: new Uint8Array(100) })];
    one.hear(id, undefined, { records });
    one.core.publish("deploy", new Uint8Array(200), 0);
  }
  const sent = one.wait(3_000).filter(({ type }) => type === "send");
  t.true(sent.length > 20);
  const small = sent.filter(({ message }) => !["page", "holdings", "digest"].includes(message.kind?.$case));
  for (const { message } of small) t.true(Message.encode(message).finish().length <= 1_024);
  const full = small.filter(({ message }) => message.records.length > 0 && message.events.length > 0);
  t.true(full.length > 3, "changes and events share the packets");
});

test("a member that stalls extends its timeouts; after three stalls in a row it no longer does", (t) => {
  const one = new One();
  one.know("a", "b", "c");
  one.wait(5_000);
  const stall = () => {
    one.now = Math.max(one.now, one.core.deadline) + 200;
    one.core.advance(one.now);
    one.take();
    return one.core.metrics().stalls_total;
  };
  t.deepEqual([stall(), stall(), stall(), stall(), stall()], [1, 2, 3, 3, 4]);
  t.true(one.core.metrics().health_multiplier > 3);
});

test("a member that was suspended for very long starts over, with the addresses that it knew as seeds", (t) => {
  const one = new One({ forgetAfterMs: 60_000 });
  const ids = Array.from({ length: 40 }, (_, i) => `m${i}`);
  one.know(...ids);
  one.wait(50);
  one.now += 70_000;
  const effects = one.hear("m1", undefined, { records: [recordOf("m2", DEAD)] });
  t.is(one.core.metrics().members, 1);
  t.is(one.core.metrics().gone, 0, "the buffered message is ignored");
  const forgotten = effects.filter(({ type }) => type === "forget").map(({ id }) => id);
  t.deepEqual(forgotten.sort(), [...ids].sort());
  t.deepEqual(changes(effects).sort(), ids.map((id) => `${id} failed`).sort());
  const contacted = one.wait(60_000).filter(({ type }) => type === "contact");
  t.true(new Set(contacted.map(({ address }) => address)).size > 10);
  one.know("m1");
  t.is(one.core.metrics().members, 2);
});

test("a member that leaves says so often enough, answers nothing else, and ends", (t) => {
  const one = new One();
  one.know("a", "b");
  one.wait(5_000);
  one.core.leave();
  const farewells = one.take().map(({ to }) => to);
  t.deepEqual(farewells.sort(), ["a", "b"]);
  t.false(one.core.hasLeft);
  const { incarnation } = one.core.states.own;
  t.deepEqual(one.hear("a", ping(1)), []);
  one.hear("a", undefined, { records: [recordOf("me", DEAD, { incarnation: incarnation + 9 })] });
  const told = one.wait(10_000).filter(({ type }) => type === "send");
  for (const { message } of told) t.like(message.records[0], { id: "me", state: LEFT, incarnation });
  t.deepEqual([...new Set(told.map(({ to }) => to))].sort(), ["a", "b"]);
  t.true(one.core.hasLeft);
  t.is(one.core.deadline, Number.POSITIVE_INFINITY);
});

test("a lonely member contacts its seeds often, a member with company rarely", (t) => {
  const contacts = (one) => one.wait(600_000).filter(({ type }) => type === "contact").length;
  const seeds = ["memory://s1", "memory://me"];
  const lonely = contacts(new One({ seeds, healIntervalMs: 10_000 }));
  t.true(lonely > 450 && lonely < 750, `${lonely}`);
  t.is(contacts(new One()), 0);
});

test("a member that stays alone asks all its seeds within two seconds", (t) => {
  const seeds = Array.from({ length: 7 }, (_, i) => `memory://s${i}`);
  const effects = new One({ seeds, healIntervalMs: 10_000 }).wait(2_000);
  const asked = effects.filter(({ type }) => type === "contact").map(({ address }) => address);
  t.deepEqual([...new Set(asked)].sort(), seeds);
});

const step = fc.record({
  id: fc.constantFrom("a", "b", "c", "d"),
  from: fc.constantFrom("a", "b", "x"),
  state: fc.constantFrom(ALIVE, ALIVE, SUSPECT, DEAD, LEFT),
  incarnation: fc.nat(6),
  address: fc.constantFrom("memory://1", "memory://2"),
  kind: fc.constantFrom("gossip", "page", "suspect"),
  waitMs: fc.constantFrom(0, 0, 100, 5_000, 40_000),
});

test("the reported changes add up to the members that are shown, and the connections to their addresses", async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const one = new One({ forgetAfterMs: 60_000, flapsMax: 100, membersMax: 3 });
      const shown = new Set();
      const addresses = new Map();
      const follow = (effects) => {
        for (const effect of effects) {
          if (effect.type === "connect") addresses.set(effect.id, effect.address);
          if (effect.type === "forget") addresses.delete(effect.id);
          if (effect.type !== "member") continue;
          const { change, record } = effect;
          const isNews = change === "joined";
          t.is(shown.has(record.id), !isNews, `${record.id} ${change}`);
          if (isNews) shown.add(record.id);
          if (change === "failed" || change === "left") shown.delete(record.id);
        }
      };
      for (const { kind, from, waitMs, ...about } of steps) {
        const record = recordOf(about.id, about.state, about);
        if (kind === "suspect") one.core.states.suspect(about.id, one.now);
        else if (kind === "page")
          follow(one.hear(from, { $case: "page", value: { records: [record], wanted: [] } }));
        else follow(one.hear(from, undefined, { records: [record] }));
        follow(one.take());
        follow(one.wait(waitMs));
        const members = [...one.core.states.members.values()];
        const present = members.filter(({ record: { state } }) => state === ALIVE || state === SUSPECT);
        t.deepEqual([...shown].sort(), present.map((member) => member.record.id).sort());
        t.deepEqual(addresses, new Map(members.map((member) => [member.record.id, member.record.address])));
        t.is(one.core.states.size, present.length + 1);
        t.true(members.length <= 3);
      }
      one.wait(200_000);
      for (const {
        record: { state },
      } of one.core.states.members.values())
        t.true(state === DEAD || state === LEFT);
      one.wait(200_000);
      t.is(one.core.states.members.size, 0, "all have been silent for so long that they are forgotten");
    }),
  );
});

test("a query's answer reaches the member that asked", (t) => {
  const one = new One();
  one.know("a");
  const event = { origin: "a", number: 9, name: "load", payload: Uint8Array.of(1), queryTimeoutMs: 500 };
  const [heard] = one.hear("a", undefined, { events: [event] }).filter(({ type }) => type === "event");
  t.deepEqual(heard.event, event);
  one.core.answer(heard.event, Uint8Array.of(2));
  t.like(sends(one.take(), "answer")[0], {
    to: "a",
    message: { kind: { value: { number: 9, payload: Uint8Array.of(2) } } },
  });
  const answer = { $case: "answer", value: { number: 3, payload: Uint8Array.of(4) } };
  t.deepEqual(one.hear("a", answer), [{ type: "answer", from: "a", number: 3, payload: Uint8Array.of(4) }]);
});

test("a death that another member reports is a suspicion first, which the member can refute", (t) => {
  const one = new One();
  one.know("a", "b");
  const page = { $case: "page", value: { records: [recordOf("a", DEAD)], wanted: [] } };
  t.deepEqual(changes(one.hear("b", page)), ["a suspected"]);
  t.is(one.core.metrics().failures_total, 0);
  t.deepEqual(changes(one.hear("b", undefined, { records: [recordOf("a", DEAD)] })), []);
  t.deepEqual(changes(one.wait(4_000, true)), ["a failed"]);
  t.is(one.core.metrics().failures_total, 1);
  t.deepEqual(changes(one.hear("b", undefined, { records: [recordOf("b", LEFT)] })), ["b left"]);
  t.is(one.core.metrics().failures_total, 1);
});

test("each member follows as many members on the circle as follow it", (t) => {
  const ids = Array.from({ length: 12 }, (_, i) => `m${i}`);
  const followed = ids.flatMap((id) => {
    const members = new MemberList(seededRandom(id));
    for (const other of ids) if (other !== id) members.add(recordOf(other), 0);
    return members.successors(id, 5);
  });
  for (const id of ids) t.is(followed.filter((one) => one === id).length, 5);
});

test("of two nodes with the same id, the one with the greater address wins everywhere", (t) => {
  const at = (address) => recordOf("a", ALIVE, { address });
  t.true(compareRecords(at("memory://b"), at("memory://a")) > 0);
  t.true(compareRecords(at("memory://a"), at("memory://b")) < 0);
});
