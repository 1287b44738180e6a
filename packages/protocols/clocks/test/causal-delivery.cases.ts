import test from "ava";
import * as fc from "fast-check";
import { type CausalMessage, compare, createCausalDelivery, versionVector } from "../src/index.ts";

const members = ["a", "b", "c", "d"];
type Message = CausalMessage<string>;

/** Runs a group over a network that reorders and repeats messages. Every message finally reaches all members. */
function chat(choices: readonly { at: number; act: number }[]): {
  log: Map<string, string[]>;
  causes: Map<string, string[]>;
} {
  const group = new Map(members.map((id) => [id, createCausalDelivery<string>(id)]));
  const log = new Map<string, string[]>(members.map((id) => [id, []]));
  const causes = new Map<string, string[]>();
  const inFlight = new Map<string, Message[]>(members.map((id) => [id, []]));
  const take = (id: string, message: Message): void => {
    for (const delivered of group.get(id)!.receive(message)) log.get(id)!.push(delivered.payload);
  };
  let count = 0;
  for (const { at, act } of choices) {
    const id = members[at % members.length]!;
    const waiting = inFlight.get(id)!;
    if (act % 3 === 0) {
      const payload = `${id}${count++}`;
      causes.set(payload, [...log.get(id)!]);
      const message = group.get(id)!.broadcast(payload);
      log.get(id)!.push(payload);
      for (const other of members) if (other !== id) inFlight.get(other)!.push(message);
    } else if (waiting.length > 0) {
      const which = act % waiting.length;
      // Every third message also stays in flight, and arrives again.
      take(id, act % 9 === 1 ? waiting[which]! : waiting.splice(which, 1)[0]!);
    }
  }
  for (const id of members) for (const message of inFlight.get(id)!.reverse()) take(id, message);
  for (const delivery of group.values()) {
    if (delivery.held > 0) throw new Error("something is still held");
    if (delivery.missing().length > 0) throw new Error("something is still missed");
  }
  return { log, causes };
}

test("each member delivers each message once, after its causes, for any order of arrival", async (t) => {
  const choice = fc.record({ at: fc.nat(3), act: fc.nat(1000) });
  await fc.assert(
    fc.property(fc.array(choice, { maxLength: 80 }), (choices) => {
      const { log, causes } = chat(choices);
      for (const delivered of log.values()) {
        t.deepEqual(delivered.toSorted(), [...causes.keys()].sort());
        const seen = new Set<string>();
        for (const payload of delivered) {
          t.true(causes.get(payload)!.every((cause) => seen.has(cause)));
          seen.add(payload);
        }
      }
    }),
    { numRuns: 200 },
  );
});

test("waiting() and missing() return the messages to wait for and to request", (t) => {
  const a = createCausalDelivery<string>("a");
  const b = createCausalDelivery<string>("b");
  const c = createCausalDelivery<string>("c");
  const [one, two, three] = ["one", "two", "three"].map((payload) => a.broadcast(payload));
  for (const message of [one!, two!, three!]) b.receive(message);
  const reply = b.broadcast("reply");
  t.deepEqual(c.receive(reply), []);
  t.deepEqual(c.receive(three!), []);
  t.is(c.held, 2);
  t.deepEqual(c.missing(), [{ id: "a", from: 1, to: 2 }]);
  t.deepEqual(c.waiting(), [
    { from: "b", counter: 1, missing: [{ id: "a", from: 1, to: 2 }] },
    { from: "a", counter: 3, missing: [{ id: "a", from: 1, to: 2 }] },
  ]);
  t.deepEqual(c.receive(two!), []);
  t.deepEqual(
    c.receive(one!).map(({ payload }) => payload),
    ["one", "two", "three", "reply"],
  );
  t.deepEqual(c.missing(), []);
  t.is(compare(c.delivered, b.delivered), "equal");
});

test("a message is delivered only once", (t) => {
  const a = createCausalDelivery<string>("a");
  const b = createCausalDelivery<string>("b");
  const message = a.broadcast("x");
  t.is(b.receive(message).length, 1);
  t.deepEqual(b.receive(message), []);
  t.deepEqual(a.receive(message), [], "one's own echo");
  const again = createCausalDelivery<string>("b", { delivered: b.delivered });
  t.deepEqual(again.receive(message), []);
});

test("heldMax rejects only messages that would have to wait", (t) => {
  const a = createCausalDelivery<number>("a");
  const messages = Array.from({ length: 5 }, (_, i) => a.broadcast(i + 1));
  const b = createCausalDelivery<number>("b", { heldMax: 2 });
  b.receive(messages[4]!);
  b.receive(messages[3]!);
  t.throws(() => b.receive(messages[2]!), { code: "CLOCKS_TOO_LARGE" });
  t.deepEqual(b.receive(messages[4]!), [], "a repetition takes no room");
  t.is(b.held, 2);
  t.deepEqual(b.missing(), [{ id: "a", from: 1, to: 3 }]);
  t.is(b.receive(messages[0]!).length, 1);
  t.is(b.receive(messages[1]!).length, 1);
  t.deepEqual(
    b.receive(messages[2]!).map(({ payload }) => payload),
    [3, 4, 5],
  );
});

test("a forged stamp makes its message wait, and is reported as a range", (t) => {
  const b = createCausalDelivery<string>("b");
  const stamp = versionVector({ a: 2 ** 52, z: 2 ** 53 - 1 });
  t.deepEqual(b.receive({ from: "a", stamp, payload: "far" }), []);
  t.deepEqual(b.missing(), [
    { id: "a", from: 1, to: 2 ** 52 - 1 },
    { id: "z", from: 1, to: 2 ** 53 - 1 },
  ]);
});

test("skipping to a snapshot drops covered messages and delivers those that waited for them", (t) => {
  const a = createCausalDelivery<number>("a");
  const messages = Array.from({ length: 6 }, (_, i) => a.broadcast(i + 1));
  const b = createCausalDelivery<number>("b");
  for (const i of [2, 4, 5]) b.receive(messages[i]!);
  t.deepEqual(
    b.skipTo(versionVector({ a: 4 })).map(({ payload }) => payload),
    [5, 6],
  );
  t.is(b.held, 0);
  t.is(b.delivered.get("a"), 6);
});

test("two members with the same id are detected", (t) => {
  const one = createCausalDelivery<string>("a");
  const two = createCausalDelivery<string>("a", { delivered: versionVector({ b: 1 }) });
  const c = createCausalDelivery<string>("c");
  one.broadcast("x");
  two.broadcast("y");
  c.receive(one.broadcast("x2"));
  t.throws(() => c.receive(two.broadcast("y2")), { code: "CLOCKS_IDENTITY_CONFLICT" });
  const restored = createCausalDelivery<string>("a");
  t.throws(() => restored.receive(one.broadcast("x3")), { code: "CLOCKS_IDENTITY_CONFLICT" });
});

test("a thousand messages that arrive in reverse are delivered in order", (t) => {
  const a = createCausalDelivery<number>("a");
  const messages = Array.from({ length: 1000 }, (_, i) => a.broadcast(i));
  const b = createCausalDelivery<number>("b");
  const delivered = messages.toReversed().flatMap((message) => b.receive(message));
  t.deepEqual(
    delivered.map(({ payload }) => payload),
    messages.map(({ payload }) => payload),
  );
});

test("invalid arguments cause typed errors and change nothing", (t) => {
  const b = createCausalDelivery<string>("b");
  const bad: unknown[] = [
    null,
    {},
    { from: "a", stamp: versionVector(), payload: "" },
    { from: "a", stamp: { a: 1 }, payload: "" },
    { from: "", stamp: versionVector({ a: 1 }), payload: "" },
  ];
  for (const message of bad) t.throws(() => b.receive(message as never), { code: "CLOCKS_INVALID_ARGUMENT" });
  t.is(b.held, 0);
  for (const heldMax of [-1, 1.5, Number.NaN, 1e9]) {
    t.throws(() => createCausalDelivery("b", { heldMax }), { code: "CLOCKS_INVALID_ARGUMENT" });
  }
});

test("with heldMax 0 no message waits, and messages in order are delivered", (t) => {
  const [a, b] = [createCausalDelivery<string>("a"), createCausalDelivery<string>("b", { heldMax: 0 })];
  const [first, second] = [a.broadcast("1"), a.broadcast("2")];
  t.throws(() => b.receive(second), { code: "CLOCKS_TOO_LARGE" });
  t.is(b.held, 0);
  t.deepEqual(
    [first, second].flatMap((message) => b.receive(message)),
    [first, second],
  );
});

test("a message that still waits after a snapshot is delivered once, and the snapshot's owner is not changed", (t) => {
  const [a, b] = ["a", "b"].map((id) => createCausalDelivery<string>(id));
  const ofA = ["a1", "a2", "a3"].map((payload) => a!.broadcast(payload));
  for (const message of ofA) b!.receive(message);
  const delivered = versionVector({ x: 4 }).toMutable();
  const c = createCausalDelivery<string>("c", { delivered });
  for (const message of [b!.broadcast("b1"), ofA[2]!]) c.receive(message);
  t.deepEqual([c.skipTo(versionVector({ a: 1 })), c.held], [[], 2]);
  t.is(
    c
      .receive(ofA[1]!)
      .map(({ payload }) => payload)
      .join(),
    "a2,a3,b1",
  );
  t.deepEqual([c.held, JSON.stringify(c.delivered), delivered.size], [0, '{"a":3,"b":1,"x":4}', 1]);
});

test("messages are not confused if the id and number of one read like those of another", (t) => {
  const delivery = createCausalDelivery<string>("me");
  for (const [from, counter] of [
    ["1", 12],
    ["11", 2],
    ["21", 1],
    ["1", 21],
  ] as const)
    delivery.receive({ from, stamp: versionVector({ [from]: counter, cause: 1 }), payload: "" });
  t.is(delivery.held, 4);
});

test("a member does not reuse a number that a received stamp has counted", (t) => {
  const [before, b] = [createCausalDelivery<string>("a"), createCausalDelivery<string>("b")];
  b.receive(before.broadcast("saved"));
  const saved = before.delivered;
  b.receive(before.broadcast("unsaved"));
  const hello = b.broadcast("hello");
  const [a, full] = [1, 0].map((heldMax) => createCausalDelivery<string>("a", { delivered: saved, heldMax }));
  t.deepEqual(a.receive(hello), []);
  t.throws(() => full.receive(hello), { code: "CLOCKS_TOO_LARGE" });
  for (const member of [a, full]) {
    t.throws(() => member.broadcast("lost"), { code: "CLOCKS_IDENTITY_CONFLICT" });
    t.is(member.delivered.compare(saved), "equal");
  }
  // A snapshot with the unsaved message makes the id usable again.
  t.deepEqual(a.skipTo(versionVector({ a: 2 })), [hello]);
  t.is(b.receive(a.broadcast("next")).length, 1);
});
