import test from "ava";
import * as crdt from "../../src/index.ts";

const { causalCounter, copy, createDeltaSync, createDocument, orMap, orSet, schema, text } = crdt;
const set = orSet(text);
const carts = orMap(text, set);
const shops = orMap(text, carts);
type Cart = ReturnType<typeof set.bottom>;

/** Whether a peer that is up to date receives all that `act` changes. */
function converges<State>(
  type: crdt.Lattice<State>,
  act: (sync: crdt.DeltaSync<State>) => void,
  start = type.bottom(),
): boolean {
  const [ann, bob] = [
    createDeltaSync(type, { incarnation: 1 }, start),
    createDeltaSync(type, { incarnation: 1 }),
  ];
  const send = () => ann.receive("bob", bob.receive("ann", ann.messageFor("bob")!)!);
  send();
  act(ann);
  send();
  return type.equals(ann.state, bob.state);
}

function filled() {
  const state = shops.bottom();
  for (const shop of "st")
    for (const user of "uv")
      shops.update(state, shop, (all) => carts.update(all, user, (cart) => set.add(cart, "a", "milk")));
  return state;
}

test("update returns one delta for all mutators, whatever its function returns", (t) => {
  const results: ((cart: Cart, first: Cart, last: Cart) => Cart)[] = [
    (_, first, last) => {
      set.merge(first, last);
      return first;
    },
    (_, __, last) => last,
    (cart) => cart,
    (cart) => ({ ...cart }),
    (cart) => copy(set, cart),
  ];
  for (const result of results)
    for (const returnsMap of [false, true]) {
      const [ann, bob] = [filled(), filled()];
      const delta = shops.update(ann, "s", (all) => {
        carts.remove(all, "v");
        const last = carts.update(all, "u", (cart) =>
          result(cart, set.clear(cart), set.add(cart, "a", "tea")),
        );
        return returnsMap ? all : last;
      });
      t.is(delta.context.size, 3);
      shops.merge(bob, delta);
      t.true(shops.equals(ann, bob));
    }
});

test("update keeps other keys if its function returns the unchanged value, or a changed copy", (t) => {
  const [ann, bob] = [filled(), filled()];
  const update = (change: (cart: Cart) => Cart) =>
    shops.update(ann, "s", (all) => carts.update(all, "u", change));
  shops.merge(
    bob,
    update((cart) => cart),
  );
  const reducer = (cart: Cart): Cart => {
    const next = copy(set, cart);
    set.add(next, "a", "tea");
    return next;
  };
  t.throws(() => update(reducer), { instanceOf: crdt.InvalidArgumentError });
  t.true(shops.equals(ann, bob));
});

test("update keeps other keys if its function merges a draft into the value", (t) => {
  for (const returnsValue of [false, true]) {
    const edit = (cart: Cart): Cart => {
      const draft = copy(set, cart);
      const delta = set.add(draft, "a", "tea");
      set.merge(cart, draft);
      return returnsValue ? cart : delta;
    };
    const [ann, bob] = [filled(), filled()];
    const delta = shops.update(ann, "s", (all) => carts.update(all, "u", edit));
    shops.merge(bob, delta);
    t.true(shops.equals(ann, bob));
  }
});

test("update keeps other keys if its function returns the result of since", (t) => {
  const edit = (cart: Cart): Cart => {
    const before = cart.context.snapshot();
    set.add(cart, "a", "tea");
    return set.since(cart, before);
  };
  for (const isOnlyCart of [false, true]) {
    const ann = filled();
    if (isOnlyCart) shops.update(ann, "s", (all) => carts.remove(all, "v"));
    const bob = copy(shops, ann);
    const update = (change: typeof edit) => shops.update(ann, "s", (all) => carts.update(all, "u", change));
    shops.merge(bob, update(edit));
    t.throws(() => update((cart) => edit(copy(set, cart))), { instanceOf: crdt.InvalidArgumentError });
    t.true(shops.equals(ann, bob));
  }
});

test("update returns a small delta if its function compares the value with a copy", (t) => {
  const edit = (cart: Cart): Cart => {
    const before = copy(set, cart);
    set.remove(cart, "milk");
    return set.delta(cart, before);
  };
  t.is(shops.update(filled(), "s", (all) => carts.update(all, "u", edit)).context.size, 1);
});

test("update returns only the delta that its function has merged and returned", (t) => {
  const edit = (cart: Cart): Cart => {
    const delta = set.add(copy(set, cart), "a", "tea");
    set.merge(cart, delta);
    return delta;
  };
  t.is(shops.update(filled(), "s", (all) => carts.update(all, "u", edit)).context.size, 1);
});

test("change does not send a changed copy that would remove the keys of an outer map", (t) => {
  const reducer = (cart: Cart): Cart => {
    const next = copy(set, cart);
    return set.add(next, "a", "tea") && next;
  };
  const change = (state: ReturnType<typeof filled>) =>
    shops.update(state, "s", (all) => carts.remove(all, "v") && carts.update(all, "u", reducer));
  t.true(converges(shops, (sync) => t.throws(() => sync.change(change)), filled()));
});

test("change does not merge a custom mutator's delta again, which can scan the whole state", (t) => {
  const grown = crdt.gSet(text);
  const targets: unknown[] = [];
  const merge: typeof grown.merge = (state, other) => {
    targets.push(state);
    grown.merge(state, other);
  };
  const sync = createDeltaSync({ ...grown, merge }, { incarnation: 1 });
  sync.change((state) => state.add("tea") && new Set(["tea"]));
  t.false(targets.includes(sync.state));
});

test("change sends the deltas of all mutators", (t) => {
  const check = <State>(
    type: crdt.Lattice<State>,
    mutate: (state: State, id: string, n: number) => State,
  ) => {
    const twice = (state: State): State => mutate(state, "a", 2) && mutate(state, "b", 1);
    for (const change of [
      twice,
      (state: State) => twice(state) && state,
      (state: State) => twice(copy(type, state)),
    ])
      t.true(
        converges(type, (sync) => sync.change(change)),
        type.name,
      );
  };
  const [grown, phased, map] = [crdt.gSet(text), crdt.twoPhaseSet(text), crdt.lwwMap(text, text)];
  check(crdt.gCounter, crdt.gCounter.increment);
  check(crdt.pnCounter, crdt.pnCounter.decrement);
  check(crdt.boundedCounter, crdt.boundedCounter.increment);
  check(causalCounter, causalCounter.add);
  check(crdt.enableWinsFlag, crdt.enableWinsFlag.enable);
  check(grown, grown.add);
  check(phased, phased.remove);
  check(map, (state, id) => map.set(state, id, id, id, 1));
  check(crdt.maxRegister, (state, _, n) => crdt.maxRegister.set(state, n));
  check(crdt.movableTree, (state, id) => crdt.movableTree.move(state, id, id, ""));
  check(carts, (state, id) => carts.update(state, id, (cart) => set.add(cart, id, id)));
});

test("change sends what its function has changed before an error", (t) => {
  const fail = (cart: Cart): Cart => set.add(cart, "a", "tea") && set.add(cart, "", "eggs");
  const change = (state: ReturnType<typeof filled>) =>
    shops.update(state, "s", (all) => carts.update(all, "u", fail));
  t.true(converges(shops, (sync) => t.throws(() => sync.change(change)), filled()));
});

const table = schema.map({
  rows: schema.record(schema.lwwRegister()),
  notes: schema.record(schema.lwwRegister()),
  sets: schema.record(schema.orSet()),
  editors: schema.removeWinsSet(),
  cards: schema.removeWinsRecord(schema.removeWinsSet()),
});

function pair() {
  const open = (replica: string) => createDocument(table, { replica, historyBytesMax: 2 ** 26 });
  const [ann, bob] = [open("ann"), open("bob")];
  const sync = (): void => {
    ann.apply(bob.updateSince(ann.version()));
    bob.apply(ann.updateSince(bob.version()));
  };
  return { ann, bob, sync };
}

for (const count of [300, 16_500])
  test(`a transaction fills a set with ${count} gaps, and another removes it${count > 300 ? " [slow]" : ""}`, (t) => {
    const { ann, bob, sync } = pair();
    ann.transact(({ sets }) => {
      for (let row = 0; row < count; row++) for (const key of "ab") sets.at(key).add(`${row}`);
    });
    t.is(ann.version().seen.get(ann.replica) === 1, count === 300);
    sync();
    t.is(bob.root.sets.at("a").size, count);
    ann.root.sets.delete("a");
    sync();
    t.deepEqual(bob.root.sets.keys(), ["b"]);
  });

test("a peer applies a long transaction that alternates between two records [slow]", (t) => {
  const { ann, bob, sync } = pair();
  ann.transact(({ rows, notes }) => {
    for (let row = 0; row < 16_500; row++) for (const record of [rows, notes]) record.at(`${row}`).set(row);
  });
  sync();
  t.is(bob.root.rows.size + bob.root.notes.size, 33_000);
});

test("removing an absent element wins over a concurrent addition, each time", (t) => {
  const { ann, bob, sync } = pair();
  for (let round = 0; round < 2; round++) {
    ann.root.editors.add("guest");
    bob.root.editors.delete("guest");
    sync();
    t.false(ann.root.editors.has("guest"));
  }
  ann.root.editors.add("guest");
  bob.assign(bob.value());
  bob.root.cards.at("missing").delete("guest");
  sync();
  t.true(bob.root.editors.has("guest"));
});

test("undo withdraws the removal of an absent element, and does not add it", (t) => {
  const { ann, bob, sync } = pair();
  const undo = bob.trackUndo();
  bob.root.editors.delete("guest");
  undo.undo();
  t.false(bob.root.editors.has("guest"));
  ann.root.editors.add("guest");
  sync();
  t.true(bob.root.editors.has("guest"));
  undo.redo();
  t.false(bob.root.editors.has("guest"));
});
