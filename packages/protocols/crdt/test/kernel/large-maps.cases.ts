import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { Reader } from "../../src/bytes/reader.ts";
import {
  brokenLaws,
  type Causal,
  type CausalType,
  causalCounter,
  copy,
  createDeltaSync,
  type DeltaSync,
  decode,
  encode,
  type Lattice,
  mergeEncoded,
  type ORSet,
  orMap,
  orSet,
  removeWinsSet,
  text,
} from "../../src/index.ts";

type Change<Store> = (state: Causal<Store>, replica: string, key: string) => Causal<Store>;

const set = orSet(text);
const strict = removeWinsSet(text);
const counts = orMap(text, causalCounter);
const sets = orMap(text, set);
const nested = orMap(text, counts);

let visits = 0;

/** Counts the entries that its iterators return. */
class WatchedMap extends Map<unknown, unknown> {}
for (const name of ["keys", "values", "entries", Symbol.iterator] as const)
  Object.defineProperty(WatchedMap.prototype, name, {
    *value(this: WatchedMap) {
      for (const item of Map.prototype[name].call(this)) {
        visits++;
        yield item;
      }
    },
  });

function watched<Store>(store: Store): Store {
  if (!(store instanceof Map)) return store;
  return new WatchedMap([...store].map(([key, value]) => [key, watched(value)])) as Store;
}

function filled<Store>(type: CausalType<Store>, add: Change<Store>, size: number): Causal<Store> {
  const state = type.bottom();
  for (let at = 0; at < size; at++) add(state, "first", `${at}`);
  return state;
}

/** Replicas that agree on a state, and know that. */
function network<Store>(type: CausalType<Store>, state: Causal<Store>) {
  const nodes: DeltaSync<Causal<Store>>[] = [0, 1, 2].map(() => createDeltaSync(type, { incarnation: 1 }));
  const send = (from: number, to: number, losesReply = false): Uint8Array | undefined => {
    const message = nodes[from]!.messageFor(`${to}`);
    const reply = message && nodes[to]!.receive(`${from}`, message);
    if (reply && !losesReply) nodes[from]!.receive(`${to}`, reply);
    return message;
  };
  const sendAll = (): void => {
    for (const from of nodes.keys()) for (const to of nodes.keys()) if (from !== to) send(from, to);
  };
  sendAll();
  for (const node of nodes) {
    type.merge(node.state, state);
    node.state.store = watched(node.state.store);
  }
  return { nodes, send, sendAll };
}

function deltaIn<Store>(type: CausalType<Store>, message: Uint8Array | undefined): Causal<Store> {
  const reader = Reader.sealed(message!);
  for (const read of ["byte", "byte", "uint", "uint", "uint", "uint"] as const) reader[read]();
  return decode(type, reader.block());
}

function check<Store>(type: CausalType<Store>, add: Change<Store>, remove: Change<Store>): void {
  const dotsOf = ({ store }: Causal<Store>): string[] =>
    [...type.dots.dots(store)].map(({ id, counter }) => `${id} ${counter}`).sort();
  const lacks = ({ context }: Causal<Store>, dot: string): boolean =>
    !context.has(dot.split(" ")[0]!, Number(dot.split(" ")[1]));

  test(`${type.name}: no way of syncing a small change scans a large state`, (t) => {
    const size = 1_000;
    const { nodes, send, sendAll } = network(type, filled(type, add, size));
    const [a, b, c] = nodes.map(({ state }) => state) as [Causal<Store>, Causal<Store>, Causal<Store>];
    let next = 0;
    const edit = (node: number, key = `${next++}`): void => {
      nodes[node]!.change((state) => add(state, `r${node}`, key));
      nodes[node]!.change((state) => {
        add(state, `r${node}`, `new ${key}`);
        return remove(state, `r${node}`, key);
      });
    };
    const ways = {
      batched: () => [edit(0), edit(0), send(0, 1)],
      relayed: () => send(1, 2),
      "on a second path": () => send(0, 2),
      resent: () => [edit(0), send(0, 1, true), edit(0), send(0, 1)],
      concurrent: () => [edit(0, "500"), edit(1, "500"), sendAll(), sendAll()],
      "merged twice"() {
        for (const delta of [add(a, "r0", "600"), remove(a, "r0", "600")])
          for (const state of [b, b, c, c]) mergeEncoded(type, state, encode(type, delta));
      },
    };
    for (const [way, run] of Object.entries(ways)) {
      visits = 0;
      run();
      t.true(visits < size / 2, `${way}: ${visits} visits`);
    }
    t.true(type.equals(a, b) && type.equals(a, c));

    visits = 0;
    type.merge(b, copy(type, remove(a, "r0", "700")));
    t.is(visits >= size / 2, type.name !== strict.name, "a removal without its name scans");
  });

  test(`${type.name}: a large state loses exactly the events that a full comparison finds`, async (t) => {
    const start = filled(type, add, 200);
    const step = fc.record({ who: fc.nat(1), what: fc.nat(5), a: fc.nat(999), b: fc.nat(999) });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 30, maxLength: 40 }), (steps) => {
        const states = [copy(type, start), copy(type, start)];
        const sent: Uint8Array[] = [];
        for (const { who, what, a, b } of steps) {
          const state = states[who]!;
          if (what < 2 || sent.length === 0) {
            sent.push(encode(type, (what === 0 ? add : remove)(state, `r${who}`, `${a % 6}`)));
            continue;
          }
          // The join keeps the names of its first delta, and drops those of the second.
          const delta = decode(type, sent[a % sent.length]!);
          if (what > 3) mergeEncoded(type, delta, sent[b % sent.length]!);
          const [here, there] = [dotsOf(state), dotsOf(delta)];
          const expected = [
            ...here.filter((dot) => there.includes(dot) || lacks(delta, dot)),
            ...there.filter((dot) => lacks(state, dot)),
          ];
          type.merge(state, what % 2 === 0 ? delta : type.delta(delta, state));
          t.is(dotsOf(state).join(), expected.sort().join());
        }
      }),
      { numRuns: depth(10) },
    );
  });
}

const addElement = (state: ORSet<string>, replica: string, key: string) => set.add(state, replica, key);
const count = (state: ReturnType<typeof counts.bottom>, replica: string, key: string) =>
  counts.update(state, key, (hits) => causalCounter.add(hits, replica, 1));

check(set, addElement, (state, _, key) => set.remove(state, key));
check(strict, strict.add, strict.remove);
check(counts, count, (state, _, key) => counts.update(state, key, causalCounter.reset));
check(
  sets,
  (state, replica, key) => sets.update(state, "all", (value) => set.add(value, replica, key)),
  (state, _, key) => sets.update(state, "all", (value) => set.remove(value, key)),
);
check(
  nested,
  (state, replica, key) => nested.update(state, "all", (value) => count(value, replica, key)),
  (state, _, key) => nested.update(state, "all", (value) => counts.remove(value, key)),
);

test("a resent addition that was removed since does not hide a removal without a name", (t) => {
  const a = filled(set, addElement, 200);
  const delta = copy(set, set.add(a, "a", "draft"));
  const b = copy(set, a);
  set.remove(b, "draft");
  set.merge(delta, set.remove(a, "7"));
  set.merge(b, delta);
  t.deepEqual([set.has(b, "draft"), set.has(b, "7")], [false, false]);
});

test("a message names at most 64 removed keys, and still removes all", (t) => {
  const { nodes, send } = network(set, filled(set, addElement, 1_000));
  for (let at = 0; at < 70; at++) nodes[0]!.change((state) => set.remove(state, `${at}`));
  for (const hop of [0, 1]) {
    t.is(deltaIn(set, send(hop, hop + 1)).store.size, 64);
    t.is(set.values(nodes[hop + 1]!.state).length, 930);
  }
});

test("a relay forwards a name only with its removal", (t) => {
  const { nodes, send } = network(set, filled(set, addElement, 200));
  nodes[0]!.change((state) => set.remove(state, "1"));
  send(0, 1, true);
  t.deepEqual([...deltaIn(set, send(1, 2)).store.keys()], ["1"]);
  nodes[0]!.change((state) => set.remove(state, "2"));
  t.deepEqual([...deltaIn(set, send(0, 1)).store.keys()], ["1", "2"]);
  t.deepEqual([...deltaIn(set, send(1, 2)).store.keys()], ["2"]);
  t.is(nodes[2]!.state.store.size, 198);
});

test("names never show in has or keys, and merge and delta drop them", (t) => {
  const state = filled(
    nested,
    (map, id, key) => nested.update(map, "all", (value) => count(value, id, key)),
    200,
  );
  const known = copy(nested, state);
  const delta = nested.update(
    state,
    "all",
    (value) => [counts.remove(value, "1"), counts.remove(value, "2")][1]!,
  );
  t.deepEqual([...delta.store.get("all")!.keys()], ["1", "2"]);
  t.deepEqual([nested.keys(delta), counts.keys(nested.get(delta, "all"))], [[], []]);
  t.false(nested.has(delta, "all") || counts.has(nested.get(delta, "all"), "1"));
  t.is(copy(nested, delta).store.size + nested.delta(delta, known).store.size, 0);
});

test("keys hides the names in a delta with many keys", (t) => {
  const { nodes, send } = network(counts, filled(counts, count, 200));
  for (let at = 0; at < 100; at++) nodes[0]!.change((state) => count(state, "a", `${at}`));
  nodes[0]!.change((state) => counts.remove(state, "150"));
  const delta = deltaIn(counts, send(0, 1));
  t.deepEqual([delta.store.size, counts.keys(delta).length], [101, 100]);
});

test("a message does not name a key that came and went, or that was absent", (t) => {
  const { nodes, send } = network(set, filled(set, addElement, 200));
  for (let at = 0; at < 70; at++) {
    nodes[0]!.change((state) => set.add(state, "a", `draft ${at}`));
    nodes[0]!.change((state) => set.remove(state, `draft ${at}`));
    nodes[0]!.change((state) => set.remove(state, `absent ${at}`));
  }
  nodes[0]!.change(
    (state) => [set.add(state, "a", "secret"), set.add(state, "a", "1"), set.remove(state, "2")][2]!,
  );
  nodes[0]!.change((state) => [set.remove(state, "secret"), set.remove(state, "1")][1]!);
  t.deepEqual([...deltaIn(set, send(0, 1)).store.keys()].sort(), ["1", "2"]);
  t.true(set.equals(nodes[0]!.state, nodes[1]!.state));
});

test("a peer that has an addition loses it to a resent message without its name", (t) => {
  const { nodes, send } = network(set, filled(set, addElement, 200));
  nodes[0]!.change((state) => set.add(state, "a", "draft"));
  send(0, 1, true);
  t.true(set.has(nodes[1]!.state, "draft"));
  nodes[0]!.change((state) => set.remove(state, "draft"));
  t.is(deltaIn(set, send(0, 1)).store.size, 0);
  t.false(set.has(nodes[1]!.state, "draft"));
});

test("the message of a small set has no names", (t) => {
  const { nodes, send } = network(set, filled(set, addElement, 100));
  for (let at = 0; at < 20; at++) nodes[0]!.change((state) => set.remove(state, `${at}`));
  t.is(deltaIn(set, send(0, 1)).store.size, 0);
  t.is(nodes[1]!.state.store.size, 80);
});

test("the delta of an update obeys the laws, unless a large map needs a name", (t) => {
  for (const size of [0, 200]) {
    const state = filled(
      sets,
      (map, id, key) => sets.update(map, "all", (value) => set.add(value, id, key)),
      size,
    );
    const delta = sets.update(state, "all", (value) => {
      set.add(value, "a", "x");
      set.add(value, "a", "y");
      return set.remove(value, "y");
    });
    t.is(sets.get(decode(sets, encode(sets, delta)), "all").store.size, 1);
    t.deepEqual(brokenLaws(sets, [state, delta]), []);
  }
  const state = filled(counts, count, 1);
  t.deepEqual(brokenLaws(counts, [state, counts.update(state, "0", causalCounter.reset)]), []);
});

type Counts = ReturnType<typeof counts.bottom>;

const restorations: Record<string, (state: Counts) => unknown> = {
  "takes back a reset": (state) =>
    counts.update(state, "5", (value) => {
      const { store } = value;
      causalCounter.reset(value);
      value.store = store;
      return value;
    }),
  "removes its own key": (state) =>
    counts.update(state, "5", (value) => {
      counts.remove(state, "5");
      return causalCounter.add(value, "a", 1);
    }),
  "merges the removal of its own key": (state) =>
    counts.update(state, "5", (value) => {
      counts.merge(state, counts.remove(copy(counts, state), "5"));
      return causalCounter.add(value, "a", 1);
    }),
  "restores a value that was removed earlier"(state) {
    const { store } = counts.get(state, "5");
    counts.remove(state, "5");
    return counts.update(state, "5", (value) => Object.assign(value, { store }));
  },
};

for (const [title, restore] of Object.entries(restorations))
  test(`a removal arrives after an update that ${title}`, (t) => {
    const hasFirst = ({ store }: Counts): boolean =>
      store.get("5")?.some(({ id }) => id === "first") === true;
    const flat = filled(counts, count, 200);
    const deep = { store: new Map([["all", copy(counts, flat).store]]), context: copy(counts, flat).context };
    const removal = copy(counts, counts.remove(copy(counts, flat), "5"));
    restore(flat);
    nested.update(deep, "all", (value) => {
      restore(value);
      return value;
    });
    t.deepEqual([hasFirst(flat), hasFirst(nested.get(deep, "all"))], [true, true]);
    counts.merge(flat, removal);
    nested.merge(deep, { store: new Map(), context: removal.context });
    t.deepEqual([hasFirst(flat), hasFirst(nested.get(deep, "all"))], [false, false]);
  });

test("a removal arrives after an update has tried it on a copy of the value", (t) => {
  const a = filled(sets, (map, id, key) => sets.update(map, "all", (value) => set.add(value, id, key)), 200);
  const b = copy(sets, a);
  sets.update(a, "all", (value) => {
    set.remove({ ...value, store: new Map(value.store) }, "5");
    return set.add(value, "a", "z");
  });
  t.true(set.has(sets.get(a, "all"), "5"));
  sets.merge(
    a,
    copy(
      sets,
      sets.update(b, "all", (value) => set.remove(value, "5")),
    ),
  );
  t.false(set.has(sets.get(a, "all"), "5"));
});

test("a scan leaves no record of removals in the inner sets", (t) => {
  const a = filled(
    sets,
    (map, id, key) => sets.update(map, `${Number(key) % 2}`, (value) => set.add(value, id, key)),
    400,
  );
  const removal = copy(
    sets,
    sets.update(copy(sets, a), "0", (value) => set.remove(value, "4")),
  );
  sets.merge(a, removal);
  // A set with a record would skip this scan.
  const inner = Object.setPrototypeOf(a.store.get("1"), WatchedMap.prototype);
  visits = 0;
  set.dots.join(inner, a.context, new Map(), removal.context);
  t.true(visits >= 200);
});

test("a custom type may copy a set's fields and wrap its state", (t) => {
  const { readToMerge: _, ...fields } = set;
  const wrapper: Lattice<{ set: ORSet<string> }> = {
    ...fields,
    bottom: () => ({ set: set.bottom() }),
    merge: (a, b) => set.merge(a.set, b.set),
    delta: (a, b) => ({ set: set.delta(a.set, b.set) }),
    equals: (a, b) => set.equals(a.set, b.set),
    write: (writer, a) => set.write(writer, a.set),
    read: (reader) => ({ set: set.read(reader) }),
  };
  const [a, b] = [0, 1].map(() => createDeltaSync(wrapper, { incarnation: 1 }));
  for (const element of ["x", "y"]) {
    a!.change((state) => ({ set: set.add(state.set, "a", element) }));
    a!.receive("b", b!.receive("a", a!.messageFor("b")!)!);
  }
  t.deepEqual(set.values(b!.state.set), ["x", "y"]);
});

test("an update that removes many elements of one value names 64, and its delta has no key", (t) => {
  const sets = orMap(text, set);
  const state = sets.bottom();
  for (let at = 0; at < 500; at++) sets.update(state, "all", (value) => set.add(value, "a", `${at}`));
  const delta = sets.update(state, "all", (value) => {
    for (let at = 0; at < 200; at++) set.remove(value, `${at}`);
    return value;
  });
  t.deepEqual([delta.store.get("all").size, sets.keys(delta)], [64, []]);
});
