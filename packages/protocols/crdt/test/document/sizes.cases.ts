// Sets and records count their entries as these change. The counts must agree with a full count.
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { createDocument, decodeDocument, schema } from "../support/crdt-exact-ids.ts";

const { map, record, removeWinsRecord, text, counter, orSet, removeWinsSet, twoPhaseSet } = schema;

const content = record(
  map({
    notes: record(text()),
    votes: removeWinsRecord(counter()),
    trees: record(schema.movableTree()),
    tags: orSet(),
    banned: removeWinsSet(),
    once: twoPhaseSet(),
  }),
);
const members = ["a", "b"];

/** Compares the counts before anything else reads the keys. */
function check(t, { root }) {
  const all = [root, ...["k", "l"].flatMap((key) => Object.values(root.at(key)))];
  t.deepEqual(
    all.map(({ size }) => size),
    all.map((one) => (one.keys ? one.keys() : one.values()).length),
  );
}

const edits = {
  type: ({ notes }, key) => notes.at(key).insert(0, "x"),
  erase: ({ notes }, key) => notes.at(key).remove(0, notes.at(key).length),
  dropNote: ({ notes }, key) => notes.delete(key),
  vote: ({ votes }, key) => votes.add(key).add(1),
  dropVotes: ({ votes }, key) => votes.delete(key),
  plant: ({ trees }, key) => trees.at(key).move("node"),
  fell: ({ trees }, key) => trees.at(key).remove("node"),
  dropTree: ({ trees }, key) => trees.delete(key),
  add: ({ tags, banned, once }, key) => [tags, banned, once].map((set) => set.add(key)),
  delete: ({ tags, banned, once }, key) => [tags, banned, once].map((set) => set.delete(key)),
};

test("sizes agree with a full count through merges, undo, loads, resets and discarded history", async (t) => {
  const step = fc.record({
    who: fc.nat(1),
    what: fc.constantFrom(
      ...Object.keys(edits),
      "reset",
      "undo",
      "redo",
      "sync",
      "sync",
      "sync",
      "load",
      "forget",
    ),
    outer: fc.constantFrom("k", "k", "l"),
    key: fc.constantFrom("x", "x", "y"),
    reads: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), fc.boolean(), (steps, keepsDeltas) => {
      const options = (replica) => ({ replica, members, ...(keepsDeltas ? {} : { historyBytesMax: 1 }) });
      const both = members.map((replica) => createDocument(content, options(replica)));
      const undos = both.map((one) => one.trackUndo());
      const learn = (who) => both[who].apply(both[1 - who].updateSince(both[who].version()));
      for (const { who, what, outer, key, reads } of steps) {
        const one = both[who];
        if (what === "sync") learn(who);
        else if (what === "undo" || what === "redo") undos[who][what]();
        else if (what === "reset") one.root.delete(outer);
        else if (what === "load") {
          const fresh = createDocument(content, { replica: "new" });
          check(t, fresh);
          fresh.apply(one.encode());
          check(t, fresh);
          both[who] = decodeDocument(content, one.encode(), options(members[who]));
          undos[who] = both[who].trackUndo();
        } else if (what === "forget") {
          for (const at of [0, 1]) learn(at);
          one.observe(members[1 - who], both[1 - who].version());
          one.forget();
          learn(1 - who);
        } else
          one.transact((root) => {
            edits[what](root.at(outer), key);
            if (reads) check(t, one);
          });
        if (reads) check(t, one);
      }
      for (const one of both) check(t, one);
    }),
    { numRuns: depth(30) },
  );
});

test("a key that only its text makes present is counted, wherever the text is edited", (t) => {
  const notes = record(map({ title: text(), body: text() }));
  for (const field of ["title", "body"]) {
    const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(notes, { replica }));
    const size = () => {
      bob.apply(ann.takeUpdate());
      return bob.root.size;
    };
    ann.root.at("k").title.insert(0, "x");
    t.is(size(), 1);
    bob.root.delete("k");
    t.is(bob.root.size, 0);
    const edited = ann.root.at("k")[field];
    edited.insert(0, "y");
    t.is(size(), 1);
    ann.transact(() => [edited.remove(0, 1), ann.root.add("other"), ann.root.delete("other")]);
    t.is(size(), 0);
    edited.insert(0, "z");
    t.is(size(), 1);
    bob.root.at("k")[field].remove(0, 1);
    t.is(bob.root.size, 0);
  }
});

test("a remove-wins set counts an element that a peer removes and adds again", (t) => {
  const [ann, bob] = members.map((replica) => createDocument(map({ all: removeWinsSet() }), { replica }));
  for (const change of ["add", "delete", "add"]) {
    ann.root.all[change]("x");
    bob.apply(ann.takeUpdate());
    t.is(bob.root.all.size, change === "add" ? 1 : 0);
  }
});

test("a record counts many keys that change between two reads", (t) => {
  const { root } = createDocument(record(text()), { replica: "ann" });
  t.is(root.size, 0);
  for (let at = 0; at < 200; at++) root.at(`${at}`).insert(0, "x");
  for (let at = 0; at < 70; at++) root.delete(`${at}`);
  t.is(root.size, 130);
});
