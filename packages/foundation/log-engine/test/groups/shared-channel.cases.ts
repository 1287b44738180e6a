import test from "ava";
import * as fc from "fast-check";
import * as errors from "../../src/errors.ts";
import { SnapshotMessage } from "../../src/gen/log.ts";
import { batchesOf, weighSnapshot } from "../../src/groups/batch.ts";
import { PeerGroups } from "../../src/groups/peer-groups.ts";
import { SharedChannel } from "../../src/groups/shared-channel.ts";

/** A shared channel whose batches the test reads. */
function channel() {
  const sent = [];
  const unknown = [];
  let receive = () => {};
  const shared = new SharedChannel({
    errors,
    epoch: 7,
    weigh: (message) => message.bytes,
    unknown: (from, group) => unknown.push(`${from} ${group}`),
    channel: {
      send: (to, batch) => sent.push({ to, ...batch }) > 0,
      receive: (receiver) => {
        receive = receiver;
      },
      drained: async () => {},
      [Symbol.dispose]: () => {},
    },
  });
  return { sent, unknown, shared, receive: (from, batch) => receive(from, batch) };
}

test("each peer receives each group's messages once and in order, however large they are", async (t) => {
  const { sent, shared } = channel();
  const groups = ["g", "h"].map((name) => shared.open(name));
  const expected = { a: [], b: [] };
  for (let i = 0; i < 200; i++) {
    const to = i % 3 ? "a" : "b";
    const group = groups[i % 2];
    const message = { number: i, bytes: i % 50 === 0 ? 300_000 : 50 };
    t.true(group.send(to, message));
    expected[to].push(`${group.name} ${i}`);
  }
  await Promise.resolve();
  for (const to of ["a", "b"]) {
    const batches = sent.filter((batch) => batch.to === to);
    const messages = batches.flatMap((batch) => batch.messages);
    const byGroup = (lines) => lines.toSorted((one, other) => one[0].localeCompare(other[0]));
    t.deepEqual(
      byGroup(messages.map(({ group, message }) => `${group} ${message.number}`)),
      byGroup(expected[to]),
    );
    t.true(batches.length > 1 && batches.length < 10 && batches.every(({ epoch }) => epoch === 7));
  }
  const { batchesSent, messagesSent } = shared.counters;
  t.deepEqual([batchesSent, messagesSent], [sent.length, 200]);
});

test("data does not overtake an urgent message of the same turn", async (t) => {
  for (const bytes of [50, 300_000]) {
    const { sent, shared } = channel();
    const group = shared.open("g");
    group.send("b", { bytes: 50 });
    group.send("a", { bytes: 0 }, { urgent: true });
    group.send("a", { bytes });
    await Promise.resolve();
    const sizes = sent.filter(({ to }) => to === "a").map(({ messages }) => messages[0].message.bytes);
    t.deepEqual(sizes, [0, bytes]);
  }
});

test("a message reaches only its group, and a closed group can be opened again", (t) => {
  const { shared, unknown, receive } = channel();
  const heard = [];
  const open = (name) => {
    const group = shared.open(name);
    group.receive((from, message) => heard.push(`${from} ${name} ${message}`));
    return group;
  };
  const first = open("g");
  open("h");
  t.throws(() => shared.open("g"), { instanceOf: errors.OptionError });
  const messages = ["g", "h", "x"].map((group) => ({ group, message: 1 }));
  receive("a", { epoch: 1, messages });
  first[Symbol.dispose]();
  receive("a", { epoch: 1, messages });
  open("g");
  receive("b", { epoch: 1, messages });
  t.deepEqual(heard, ["a g 1", "a h 1", "a h 1", "b g 1", "b h 1"]);
  t.deepEqual(unknown, ["a x", "a g", "a x", "b x"]);
  t.is(shared.counters.unknown, 4);
});

test("a host knows which groups it shares with each peer, and when the first begins and the last ends", async (t) => {
  const peers = fc.subarray(["a", "b", "c"]);
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom("g", "h", "i"), peers), { maxLength: 20 }), (changes) => {
      const groups = new PeerGroups();
      const model = new Map();
      const shared = (peer) => [...model].filter(([, list]) => list.includes(peer)).map(([group]) => group);
      for (const [group, list] of changes) {
        const before = ["a", "b", "c"].filter((peer) => shared(peer).length > 0);
        model.set(group, list);
        const after = ["a", "b", "c"].filter((peer) => shared(peer).length > 0);
        const { came, went } = groups.set(group, list);
        t.deepEqual(
          came.sort(),
          after.filter((peer) => !before.includes(peer)),
        );
        t.deepEqual(
          went.sort(),
          before.filter((peer) => !after.includes(peer)),
        );
        for (const peer of ["a", "b", "c"])
          t.deepEqual([...groups.groupsWith(peer)].sort(), shared(peer).sort());
      }
    }),
  );
});

test("a batch keeps its messages, also with unknown fields or a codec that takes only bytes", (t) => {
  const chunk = { transfer: 1, offset: 0, data: new Uint8Array(300), last: false, pass: 0 };
  const sent = [{ term: 3, body: { $case: "chunk", value: chunk } }, { term: 0 }];
  const messages = sent.map((one) => SnapshotMessage.decode(SnapshotMessage.encode(one).finish()));
  const batch = { epoch: 2 ** 40, messages: messages.map((message, i) => ({ group: `g${i}`, message })) };
  const ofBytes = { ...SnapshotMessage, decode: (input) => SnapshotMessage.decode(input.slice()) };
  for (const codec of [SnapshotMessage, ofBytes].map((one) => batchesOf(one)))
    t.deepEqual(codec.decode(codec.encode(batch).uint32(0x1a).string("later").finish()), batch);
  t.deepEqual(messages.map(weighSnapshot), [300, 0]);
});
