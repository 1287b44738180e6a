import test from "ava";
import * as fc from "fast-check";
import {
  type Awareness,
  createAwareness,
  createDeltaSync,
  createDocument,
  createList,
  createMovableList,
  createRichText,
  createText,
  type DeltaSync,
  decodeDocument,
  decodeText,
  encode,
  gCounter,
  json,
  type ORSet,
  orSet,
  pnCounter,
  schema,
  text,
} from "../../src/index.ts";

const set = orSet(text);
const names = ["a", "b", "c"];

/** A channel that loses, duplicates and reorders messages, as determined by the numbers of each step. */
class Network {
  readonly nodes: Map<string, DeltaSync<ORSet<string>>>;
  #flying: { from: string; to: string; bytes: Uint8Array }[] = [];

  constructor(deltasMax: number) {
    this.nodes = new Map(names.map((name) => [name, createDeltaSync(set, { deltasMax })]));
  }

  offer(from: string): void {
    for (const to of names) {
      const bytes = to === from ? undefined : this.nodes.get(from)!.messageFor(to);
      if (bytes !== undefined) this.#flying.push({ from, to, bytes });
    }
  }

  deliver(n: number, fate: "deliver" | "double" | "lose"): void {
    const at = n % Math.max(1, this.#flying.length);
    const message = this.#flying[at];
    if (message === undefined) return;
    if (fate !== "double") this.#flying.splice(at, 1);
    if (fate === "lose") return;
    const reply = this.nodes.get(message.to)!.receive(message.from, message.bytes);
    if (reply !== undefined) this.#flying.push({ from: message.to, to: message.from, bytes: reply });
  }

  settle(): void {
    for (let round = 0; round < 5; round++) {
      for (const name of names) this.offer(name);
      while (this.#flying.length > 0) this.deliver(0, "deliver");
    }
  }
}

const step = fc.record({
  who: fc.constantFrom(...names),
  n: fc.nat(),
  what: fc.constantFrom("add", "remove", "offer", "deliver", "deliver", "double", "lose", "offer", "restart"),
});

test("replicas converge by deltas over a faulty network, and after restarts with or without their state [slow]", async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.constantFrom(2, 1024), (script, deltasMax) => {
      const network = new Network(deltasMax);
      const incarnations = new Map(names.map((name) => [name, 1]));
      for (const { who, n, what } of script) {
        const node = network.nodes.get(who)!;
        const incarnation = incarnations.get(who)!;
        const element = "wxyz"[n % 4]!;
        if (what === "add") node.change((state) => set.add(state, `${who} ${incarnation}`, element));
        else if (what === "restart") {
          incarnations.set(who, incarnation + 1);
          const options = { deltasMax };
          network.nodes.set(who, createDeltaSync(set, options, n % 2 === 0 ? node.state : undefined));
        } else if (what === "remove") node.change((state) => set.remove(state, element));
        else if (what === "offer") network.offer(who);
        else network.deliver(n, what as "deliver" | "double" | "lose");
        t.true(node.buffered <= deltasMax);
      }
      network.settle();
      const all = [...network.nodes.values()];
      for (const node of all) t.deepEqual(encode(set, node.state), encode(set, all[0]!.state));
      // Everything is acknowledged, so nothing is left to send and no delta is kept.
      for (const [name, node] of network.nodes) {
        t.is(node.buffered, 0);
        for (const peer of names) if (peer !== name) t.is(node.messageFor(peer), undefined);
      }
    }),
    { numRuns: 100 },
  );
});

test("after an acknowledgement, only new deltas are sent", (t) => {
  const [a, b] = [createDeltaSync(set), createDeltaSync(set)];
  for (let i = 0; i < 1000; i++) a.change((state) => set.add(state, "a", `element ${i}`));
  const whole = a.messageFor("b")!;
  a.receive("b", b.receive("a", whole)!);
  t.is(a.messageFor("b"), undefined);
  a.change((state) => set.add(state, "a", "one more"));
  t.true(a.messageFor("b")!.length < 100);
  t.true(whole.length > 10_000);
});

test("acknowledgements for an earlier incarnation are ignored", (t) => {
  const before = createDeltaSync(pnCounter);
  before.change((state) => pnCounter.increment(state, "a"));
  const peer = createDeltaSync(pnCounter);
  const late = peer.receive("a", before.messageFor("b")!)!;
  const after = createDeltaSync(pnCounter, {}, before.state);
  after.receive("b", late);
  t.not(after.messageFor("b"), undefined, "the state is sent again");
});

test("a peer that restarts without its state receives all of it, including its own part", (t) => {
  const a = createDeltaSync(pnCounter);
  const b = createDeltaSync(pnCounter);
  b.change((state) => pnCounter.increment(state, "b", 3));
  b.receive("a", a.receive("b", b.messageFor("a")!)!);
  a.receive("b", b.receive("a", a.messageFor("b")!)!);
  t.is(a.messageFor("b"), undefined);
  const again = createDeltaSync(pnCounter);
  again.receive("a", a.receive("b", again.messageFor("a")!)!);
  again.receive("a", a.messageFor("b")!);
  t.is(pnCounter.value(again.state), 3);
});

test("a restarted replica that only receives reports its restart, and gets the whole state", (t) => {
  const [a, b] = [0, 1].map(() => createDeltaSync(pnCounter));
  a!.change((state) => pnCounter.increment(state, "a"));
  a!.receive("b", b!.receive("a", a!.messageFor("b")!)!);
  a!.change((state) => pnCounter.increment(state, "a", 2));
  const again = createDeltaSync(pnCounter);
  const acknowledgement = again.receive("a", a!.messageFor("b")!);
  t.is(pnCounter.value(again.state), 0, "it lacks the state that the delta builds on");
  a!.receive("b", acknowledgement!);
  a!.receive("b", again.receive("a", a!.messageFor("b")!)!);
  t.is(pnCounter.value(again.state), 3);
  a!.receive("b", acknowledgement!);
  t.is(a!.messageFor("b"), undefined, "a repeated report has no effect");
});

test("invalid messages are rejected and change nothing", (t) => {
  const a = createDeltaSync(pnCounter, { peersMax: 1 });
  a.change((state) => pnCounter.increment(state, "a"));
  const message = a.messageFor("b")!;
  const b = createDeltaSync(pnCounter);
  for (let bit = 0; bit < 8 * message.length; bit++) {
    const flipped = message.slice();
    flipped[bit >> 3]! ^= 1 << (bit & 7);
    t.throws(() => b.receive("a", flipped), { code: "CRDT_CORRUPT_BYTES" });
  }
  t.is(pnCounter.value(b.state), 0);
  const acknowledgement = b.receive("a", message)!;
  a.receive("b", acknowledgement);
  t.throws(() => a.receive("c", acknowledgement), { code: "CRDT_INVALID_ARGUMENT" });
  a.forget("b");
  t.notThrows(() => a.receive("c", acknowledgement));
});

const options = (replica: string): { replica: string; timeoutMs: number } => ({ replica, timeoutMs: 1000 });

test("the newest state of each replica wins, whatever the order of messages", (t) => {
  const [ann, bob] = [createAwareness(text, options("ann")), createAwareness(text, options("bob"))];
  const first = ann.set("at 1", 0);
  const second = ann.set("at 2", 10);
  t.deepEqual(bob.apply(second, 20), { joined: ["ann"], updated: [], left: [] });
  t.deepEqual(bob.apply(first, 20), { joined: [], updated: [], left: [] });
  t.is(bob.states.get("ann"), "at 2");
  t.deepEqual(bob.apply(ann.set("at 3", 30), 30).updated, ["ann"]);
  t.deepEqual(bob.apply(ann.set(undefined, 40), 40).left, ["ann"]);
  t.deepEqual(bob.apply(second, 50), { joined: [], updated: [], left: [] });
  t.is(bob.states.size, 0);
});

test("a silent replica times out, and an active one sends a message in time", (t) => {
  const [ann, bob] = [createAwareness(text, options("ann")), createAwareness(text, options("bob"))];
  bob.apply(ann.set("here", 0), 0);
  t.is(ann.tick(499).message, undefined);
  bob.apply(ann.tick(500).message!, 510);
  t.deepEqual(bob.tick(1400).left, []);
  t.deepEqual(bob.tick(1510).left, ["ann"]);
  t.is(ann.states.get("ann"), "here", "one does not lose oneself");
});

test("the state of a restarted replica replaces that from before the restart", (t) => {
  const [before, bob] = [createAwareness(text, options("ann")), createAwareness(text, options("bob"))];
  for (let i = 0; i < 5; i++) bob.apply(before.set(`old ${i}`, i), i);
  const again = createAwareness(text, options("ann"));
  bob.apply(again.set("new", 0), 10);
  t.is(bob.states.get("ann"), "old 4", "not yet");
  again.apply(bob.snapshot(), 20);
  bob.apply(again.tick(21).message!, 30);
  t.is(bob.states.get("ann"), "new");
});

test("invalid messages change nothing, and replicas beyond the limit are ignored", (t) => {
  const bob = createAwareness(text, { ...options("bob"), replicasMax: 1 });
  const message = createAwareness(text, options("ann")).set("here", 0);
  for (let bit = 0; bit < 8 * message.length; bit++) {
    const flipped = message.slice();
    flipped[bit >> 3]! ^= 1 << (bit & 7);
    t.throws(() => bob.apply(flipped, 0), { code: "CRDT_CORRUPT_BYTES" });
  }
  t.is(bob.states.size, 0);
  bob.apply(message, 0);
  bob.apply(createAwareness(text, options("cy")).set("too many", 0), 0);
  t.deepEqual([...bob.states.keys()], ["ann"]);
});

test("a replica that is gone times out everywhere, including on new replicas, whatever messages are exchanged", (t) => {
  const gone = createAwareness(text, options("gone"));
  const first = createAwareness(text, options("0"));
  first.apply(gone.set("here", 0), 0);
  const all = [first];
  for (let now = 100; now <= 3000; now += 100) {
    // Each new replica gets a snapshot from the one before it, and then messages from all.
    if (now % 300 === 0) {
      const newcomer = createAwareness(text, options(String(all.length)));
      newcomer.apply(all.at(-1)!.snapshot(now), now);
      all.push(newcomer);
    }
    for (const one of all) one.tick(now);
    for (const one of all) for (const other of all) if (one !== other) other.apply(one.snapshot(), now);
    const shown = all.some(({ states }) => states.has("gone"));
    t.is(shown, now < 1000, `at ${now}`);
  }
});

test("a replica that returns counts as joined immediately, and one that left stays gone", (t) => {
  const [ann, bob, cy] = ["ann", "bob", "cy"].map((replica) => createAwareness(text, options(replica))) as [
    Awareness<string>,
    Awareness<string>,
    Awareness<string>,
  ];
  const here = ann.set("here", 0);
  for (const one of [bob, cy]) one.apply(here, 0);
  t.deepEqual(bob.tick(1000).left, ["ann"]);
  bob.apply(cy.snapshot(1000), 1000);
  t.false(bob.states.has("ann"));
  t.deepEqual(bob.apply(createAwareness(text, options("ann")).set("again", 0), 1100).joined, ["ann"]);
  bob.apply(ann.set(undefined, 1200), 1200);
  bob.apply(cy.snapshot(1200), 1200);
  t.false(bob.states.has("ann"));
});

// Exact limits of time and number.

test("a replica is present until its timeout, and sends a message halfway", (t) => {
  const ann = createAwareness(text, { replica: "ann", timeoutMs: 100 });
  const bob = createAwareness(text, { replica: "bob", timeoutMs: 100 });
  bob.apply(ann.set("here", 0), 0);
  t.deepEqual(bob.tick(99).left, []);
  t.deepEqual(bob.tick(100).left, ["ann"]);
  t.is(ann.tick(49).message, undefined);
  t.truthy(ann.tick(50).message);
});

test("duplicate and older messages have no effect", (t) => {
  const ann = createAwareness(text, { replica: "ann" });
  const bob = createAwareness(text, { replica: "bob" });
  const [first, second] = [ann.set("one", 0), ann.set("two", 1)];
  t.deepEqual(bob.apply(second, 2).joined, ["ann"]);
  for (const old of [second, first]) t.deepEqual(bob.apply(old, 3), { joined: [], updated: [], left: [] });
  t.is(bob.states.get("ann"), "two");
});

test("the configured number of deltas is kept; a peer that lacks more gets the state", (t) => {
  const ann = createDeltaSync(gCounter, { deltasMax: 3 });
  const bob = createDeltaSync(gCounter);
  const count = (): void => ann.change((state) => gCounter.increment(state, "ann", 1));
  const kindOf = (message: Uint8Array): number => message[1]!;
  count();
  const state = ann.messageFor("bob")!;
  ann.receive("bob", bob.receive("ann", state)!);
  t.is(ann.messageFor("bob"), undefined);
  for (let i = 0; i < 3; i++) count();
  t.is(ann.buffered, 3);
  const deltas = ann.messageFor("bob")!;
  t.not(kindOf(deltas), kindOf(state));
  count();
  t.is(ann.buffered, 3);
  t.is(kindOf(ann.messageFor("bob")!), kindOf(state));
  // The older message arrives last, and so does its acknowledgement.
  const late = bob.receive("ann", deltas)!;
  ann.receive("bob", bob.receive("ann", ann.messageFor("bob")!)!);
  ann.receive("bob", late);
  t.is(ann.messageFor("bob"), undefined);
  t.is(gCounter.value(bob.state), 5);
});

test("acknowledgements for an earlier incarnation have no effect", (t) => {
  const bob = createDeltaSync(gCounter);
  const first = createDeltaSync(gCounter);
  first.change((state) => gCounter.increment(state, "ann", 1));
  const late = bob.receive("ann", first.messageFor("bob")!)!;
  const second = createDeltaSync(gCounter);
  second.change((state) => gCounter.increment(state, "ann 2", 1));
  second.receive("bob", late);
  bob.receive("ann", second.messageFor("bob")!);
  t.is(gCounter.value(bob.state), 2);
});

test("a kept delta does not change when its creator modifies the original", (t) => {
  const ann = createDeltaSync(gCounter);
  const bob = createDeltaSync(gCounter);
  const lent: ReturnType<typeof gCounter.bottom>[] = [];
  const count = (): void =>
    ann.change((state) => {
      lent.push(gCounter.increment(state, "ann", 1));
      return lent.at(-1)!;
    });
  count();
  ann.receive("bob", bob.receive("ann", ann.messageFor("bob")!)!);
  count();
  gCounter.increment(lent.at(-1)!, "stranger", 100);
  bob.receive("ann", ann.messageFor("bob")!);
  t.is(gCounter.value(bob.state), 2);
});

// Callers may reuse a buffer immediately after passing it, as sockets do.

/** Calls `take` with the bytes inside a larger Buffer, whose `slice` is no copy, then overwrites the Buffer. */
function lend<Result>(bytes: Uint8Array, take: (lent: Uint8Array) => Result): Result {
  const buffer = Buffer.alloc(bytes.length + 64, 0x55);
  buffer.set(bytes, 32);
  const result = take(buffer.subarray(32, 32 + bytes.length));
  buffer.fill(0xff);
  return result;
}

const long = "a text long enough to be kept as bytes, and a pair 😀 in it. ".repeat(20);

test("sequences keep no reference to an update's buffer", (t) => {
  const kinds = {
    text: [createText({ replica: "ann" }), createText({ replica: "bob" })],
    "rich text": [createRichText({ replica: "ann" }), createRichText({ replica: "bob" })],
  } as const;
  for (const [name, [ann, bob]] of Object.entries(kinds)) {
    ann.insert(0, long);
    ann.remove(5, 9);
    lend(ann.updateSince(bob.version()), (bytes) => bob.apply(bytes));
    t.is(bob.toString(), ann.toString(), name);
    t.deepEqual(bob.encode(), ann.encode(), name);
  }
  for (const create of [createList<string>, createMovableList<string>]) {
    const ann = create(text, { replica: "ann" });
    const bob = create(text, { replica: "bob" });
    ann.insert(0, long, "b", "c");
    lend(ann.updateSince(bob.version()), (bytes) => bob.apply(bytes));
    t.deepEqual(bob.toArray(), [long, "b", "c"]);
    t.deepEqual(bob.encode(), ann.encode());
  }
});

test("a waiting update is copied", (t) => {
  const ann = createText({ replica: "ann" });
  const bob = createText({ replica: "bob" });
  ann.insert(0, long);
  const first = ann.updateSince(bob.version());
  const between = ann.version();
  ann.insert(3, "later");
  const second = ann.updateSince(between);
  lend(second, (bytes) => bob.apply(bytes));
  t.is(bob.toString(), "");
  lend(first, (bytes) => bob.apply(bytes));
  t.is(bob.toString(), ann.toString());
});

test("decoded objects keep no reference to the buffer", (t) => {
  const ann = createText({ replica: "ann" });
  ann.insert(0, long);
  t.is(lend(ann.encode(), (bytes) => decodeText(bytes, { replica: "bob" })).toString(), long);
  const parts = schema.map({ title: schema.text(), tags: schema.orSet() });
  const document = createDocument(parts, { replica: "ann" });
  document.root.title.insert(0, long);
  document.root.tags.add("draft");
  const read = lend(document.encode(), (bytes) => decodeDocument(parts, bytes, { replica: "bob" }));
  t.is(read.root.title.toString(), long);
  t.true(read.root.tags.has("draft"));
});

test("lattices and delta synchronisation keep no reference to a message", (t) => {
  const tags = orSet(text);
  const ann = createDeltaSync(tags);
  const bob = createDeltaSync(tags);
  ann.change((state) => tags.add(state, "ann", long));
  const acknowledgement = lend(ann.messageFor("bob")!, (message) => bob.receive("ann", message));
  t.true(tags.has(bob.state, long));
  lend(acknowledgement!, (message) => ann.receive("bob", message));
  t.is(ann.messageFor("bob"), undefined);
});

test("deltas are dropped as soon as no known peer lacks them", (t) => {
  const [ann, bob, eve] = ["ann", "bob", "eve"].map(() => createDeltaSync(gCounter));
  const count = (): void => ann!.change((state) => gCounter.increment(state, "ann", 1));
  const send = (to: string, peer: typeof bob): unknown =>
    ann!.receive(to, peer!.receive("ann", ann!.messageFor(to)!)!);
  count();
  send("bob", bob);
  send("eve", eve);
  t.is(ann!.buffered, 0);
  for (let times = 0; times < 3; times++) count();
  send("bob", bob);
  t.is(ann!.buffered, 3, "eve still lacks them");
  ann!.forget("eve");
  t.is(ann!.buffered, 0);
  t.is(ann!.messageFor("bob"), undefined);
  send("eve", eve);
  t.is(gCounter.value(eve!.state), 4);
});

test("a replica that restarts under its old id is seen again, whether or not its clock continues", (t) => {
  for (const restartMs of [5_001, 0]) {
    const [other, before, after] = ["other", "here", "here"].map((replica) =>
      createAwareness(json, { replica }),
    );
    for (let caret = 0; caret <= 5; caret++) other!.apply(before!.set(caret, caret * 1_000), caret * 1_000);
    other!.apply(after!.set("new", restartMs), 5_001);
    if (restartMs === 0) {
      after!.apply(other!.tick(5_002).message!, 1);
      other!.apply(after!.tick(2).message!, 5_003);
    }
    t.deepEqual([other!.states.get("here"), other!.tick(5_004).message], ["new", undefined]);
  }
});

test("late messages of a peer's earlier incarnation do not count for the restarted one", (t) => {
  const [ann, old] = [0, 1].map(() => createDeltaSync(gCounter));
  for (let i = 0; i < 2; i++) ann.change((state) => gCounter.increment(state, "ann"));
  old.change((state) => gCounter.increment(state, "bob", 10));
  const [state, acknowledgement] = [old.messageFor("ann"), old.receive("ann", ann.messageFor("bob"))];
  const bob = createDeltaSync(gCounter);
  const send = () => ann.receive("bob", bob.receive("ann", ann.messageFor("bob")));
  ann.receive("bob", bob.messageFor("ann"));
  ann.receive("bob", acknowledgement);
  send();
  ann.receive("bob", state);
  send();
  t.deepEqual([gCounter.value(bob.state), ann.messageFor("bob"), ann.buffered], [12, undefined, 0]);
});

test("a full table of present replicas still follows its members, and reports each departure once", (t) => {
  const [ann, cy] = ["ann", "cy"].map((replica) => createAwareness(json, options(replica)));
  const bob = createAwareness(json, { ...options("bob"), replicasMax: 1 });
  const state = { at: 1 };
  bob.apply(ann.set(state, 0), 0);
  state.at = 2;
  t.deepEqual(ann.states.get("ann"), { at: 1 });
  t.deepEqual(bob.apply(ann.set(undefined, 1), 1).left, ["ann"]);
  t.deepEqual(bob.apply(ann.set(undefined, 2), 2), { joined: [], updated: [], left: [] });
  t.deepEqual([bob.tick(1_002).left, ann.tick(1_002).message], [[], undefined]);
  t.deepEqual(bob.apply(cy.set(1, 1_002), 1_002).joined, ["cy"]);
  t.deepEqual([cy.tick(9_000).left, cy.states.size], [[], 1]);
});

test("duplicates and outdated snapshots are not answered with snapshots", (t) => {
  const [ann, bob, cy] = ["ann", "bob", "cy"].map((replica) => createAwareness(text, options(replica)));
  cy.apply(ann.set("old", 0), 0);
  const newer = ann.set("new", 1);
  for (const message of [newer, newer, cy.snapshot(1)]) bob.apply(message, 1);
  t.is(bob.tick(2).message, undefined);
});
