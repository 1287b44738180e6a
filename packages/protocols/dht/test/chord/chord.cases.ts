import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { churn, contactAt, RingWorld, stabilizeIntervalMs } from "../../simulation/ring-world.ts";
import type { ChordCore } from "../../src/core/chord/chord-core.ts";
import { Fingers } from "../../src/core/chord/fingers.ts";
import { hopTowards, Lookup } from "../../src/core/chord/routing.ts";
import type { Contact } from "../../src/gen/dht.ts";

test("nodes join, fail and return at random: the invariant holds after every event, and the ring heals", (t) => {
  let failures = 0;
  for (let seed = 1; seed <= depth(60); seed++) failures += churn(seed).failures;
  t.true(isShort || failures > 300, `${failures} failures`);
});

function asked(core: ChordCore): string[] {
  return core.drain().flatMap((effect) => (effect.type === "send" ? [effect.to] : []));
}

test("a node whose successors are all dead is not a member until it has found the ring again", (t) => {
  const world = new RingWorld({ seed: 1, bits: 5, successors: 2, places: [0, 8, 16, 24] });
  const alone = world.cores.get(0)!;
  for (let now = 0; alone.pointers; now += 100) {
    alone.advance(now);
    asked(alone);
    if (now > 10 * stabilizeIntervalMs) return t.fail("still a member");
  }
  alone.receive("8", { number: 7, kind: { $case: "ask", value: {} } }, 0);
  const [answer] = alone.drain();
  t.like(answer, { message: { number: 7, kind: { $case: "pointers", value: { member: false } } } });
});

test("of two nodes with the same identifier the second cannot join, and is told so", (t) => {
  const world = new RingWorld({ seed: 1, bits: 5, successors: 2, places: [0, 8, 16, 24] });
  const self = { id: 8, node: "other", address: "" };
  const [member] = world.cores.values();
  const other = new (member!.constructor as typeof ChordCore)({
    self,
    bits: 5,
    successors: 2,
    stabilizeIntervalMs,
    requestTimeoutMs: 100,
    after: 0,
    seeds: [contactAt(0)],
  });
  other.advance(0);
  const [question] = other.drain();
  if (question?.type !== "send") return t.fail("no node was asked");
  member!.receive("other", question.message, 0);
  const [answer] = member!.drain();
  if (answer?.type !== "send") return t.fail("no answer");
  other.receive("0", answer.message, 1);
  t.deepEqual(other.drain(), [{ type: "taken", by: contactAt(8) }]);
  t.is(other.pointers, undefined);
});

test("a node that returns with its identifier does not conflict with itself", (t) => {
  const world = new RingWorld({ seed: 1, bits: 5, successors: 3, places: [0, 8, 16, 20, 24] });
  t.true(world.fail(16));
  world.join(16);
  world.run(6 * stabilizeIntervalMs);
  t.true(world.isIdeal);
  t.deepEqual(
    world.told.map(({ effect }) => effect.type),
    ["joined"],
  );
});

test("a more distant node becomes the predecessor only if the present one is dead", (t) => {
  const world = new RingWorld({ seed: 1, bits: 5, successors: 2, places: [0, 8, 16, 24] });
  const core = world.cores.get(16)!;
  const says = (id: number) =>
    core.receive(
      String(id),
      { number: 0, kind: { $case: "before", value: { ...contactAt(id), behind: [] } } },
      0,
    );
  says(0);
  t.is(core.pointers?.predecessor.id, 8);
  t.deepEqual(asked(core), ["8"]);
  core.advance(100);
  core.advance(200);
  t.is(core.pointers?.predecessor.id, 0);
  says(12);
  t.is(core.pointers?.predecessor.id, 12);
});

const hop = (contacts: Contact[], found = false) => ({ member: true, found, contacts });

test("a lookup always ends: it asks only nodes nearer than the node that returned them, and none twice", (t) => {
  const lookup = new Lookup(50, 6, [contactAt(10)]);
  const ask = (contacts: number[]) => {
    const next = lookup.next();
    if (next) lookup.heard(next, hop(contacts.map(contactAt)));
    return next?.id;
  };
  t.is(ask([5, 10, 20]), 10);
  t.is(ask([10, 20, 50, 60, 30]), 20);
  t.is(ask([]), undefined);
});

test("of thousands of contacts in a reply only a few are used, and made-up nodes end at the hop limit", (t) => {
  const lookup = new Lookup(2 ** 40, 52, [contactAt(0)]);
  let asked = 0;
  for (let next = lookup.next(); next; next = lookup.next()) {
    const { id } = next;
    asked++;
    lookup.heard(next, hop(Array.from({ length: 5_000 }, (_, i) => contactAt(id + i + 1))));
  }
  t.is(asked, 64);
  t.is(lookup.owners, undefined);
});

test("after a silent node the lookup continues with the next nearest one", (t) => {
  const lookup = new Lookup(50, 6, [contactAt(10)]);
  lookup.heard(lookup.next()!, hop([contactAt(40), contactAt(30)]));
  t.is(lookup.next()?.id, 40);
  t.is(lookup.next()?.id, 30);
  lookup.heard(contactAt(30), hop([contactAt(51), contactAt(60)], true));
  t.deepEqual(
    lookup.owners?.map(({ id }) => id),
    [51, 60],
  );
});

test("unused entries are never returned as contacts", (t) => {
  const unnamed = { id: 9, node: "", address: "" };
  const own = { self: contactAt(1), predecessor: contactAt(60), successors: [contactAt(4), unnamed] };
  t.deepEqual(hopTowards(20, own, [contactAt(12), contactAt(30)], 6).contacts, [contactAt(12), contactAt(4)]);
});

test("a node takes the addresses that its predecessor and its successor report for themselves", (t) => {
  const core = new RingWorld({ seed: 1, bits: 5, successors: 2, places: [0, 8, 16, 24] }).cores.get(16)!;
  const before = { ...contactAt(8), address: "new 8", behind: [] };
  core.receive("8", { number: 0, kind: { $case: "before", value: before } }, 0);
  t.is(core.pointers?.predecessor.address, "new 8");
  // An answer without an address leaves the known one.
  for (const [i, address] of ["new 24", undefined].entries()) {
    core.advance(i * stabilizeIntervalMs);
    const [number] = core
      .drain()
      .flatMap((one) => (one.type === "send" && one.message.kind?.$case === "ask" ? one.message.number : []));
    const value = {
      member: true,
      ready: false,
      predecessor: contactAt(16),
      successors: [0, 8].map(contactAt),
      address,
    };
    core.receive("24", { number: number!, kind: { $case: "pointers", value } }, i * stabilizeIntervalMs);
    t.is(core.pointers?.successors[0]?.address, "new 24");
  }
});

test("a finger keeps no old address: it is refreshed or dropped, and a successor's address wins", (t) => {
  const fingers = new Fingers(0, 6);
  for (const index of [2, 3, 4, 5]) fingers.set(index, contactAt(2 ** index));
  t.deepEqual(
    [1, 2, 3].map(() => fingers.next(contactAt(9))),
    [5, 4, 5],
  );
  fingers.set(5, contactAt(0));
  t.deepEqual([...fingers], [contactAt(16)]);
  const moved = { ...contactAt(16), address: "new" };
  const own = { self: contactAt(0), predecessor: contactAt(60), successors: [moved] };
  t.deepEqual(hopTowards(20, own, fingers, 6).contacts, [moved]);
});
