import test from "ava";
import { authors, difference } from "../src/history/index.ts";
import * as crdt from "../src/index.ts";

const { gCounter, schema } = crdt;
const host = { clock: { now: () => 0, wake: () => () => {} }, random: { float: () => 0.5 } };
const channel = { send: () => true, receive() {} };
const shape = schema.map({ title: schema.text(), owner: schema.lwwRegister() });
const documentOf = (options = {}) => crdt.createDocument(shape, { replica: "a", ...options });
const titleOf = (document) => crdt.textIn(document, document.root.title);
const syncOf = (changes = {}) => crdt.createDeltaSync({ ...gCounter, ...changes }, { incarnation: 1 });
const increment = (state) => gCounter.increment(state, "a");
const flags = crdt.orMap(crdt.text, crdt.enableWinsFlag);

function typed(undo = {}) {
  const text = crdt.createText({ replica: "a" });
  text.trackUndo(undo);
  text.insert(0, "x");
  return text;
}

function receiveWith(changes) {
  const sender = syncOf();
  sender.change(increment);
  syncOf(changes).receive("a", sender.messageFor("b"));
}

const exchangeOf = (changes = {}, on = host) =>
  crdt.createAntiEntropy(on, {
    channel,
    peers: ["b"],
    source: { ...crdt.sequenceSource(typed()), ...changes },
  });

const uses = [
  [
    "codec.read",
    crdt.text.read,
    (read) => crdt.createList({ ...crdt.text, read }, { replica: "a" }).apply(listUpdate()),
  ],
  ["codec.write", crdt.text.write, (write) => crdt.gSet({ ...crdt.text, write }).add(new Set(), "x")],
  ["joins", () => 1, (joins) => typed({ joins })],
  ["ignores", () => 1, (ignores) => typed({ ignores })],
  ["isShown", () => 1, (isShown) => titleOf(documentOf()).trackUndo({ isShown }).undo()],
  ["nowMs", () => 1, (nowMs) => documentOf({ nowMs }).root.owner.set("x")],
  ["userOf", () => "ann", (userOf) => authors(typed(), { userOf })],
  ["transact", () => 1, (edits) => typed().transact(edits)],
  ["change", increment, (mutate) => syncOf().change(mutate)],
  [
    "update",
    (flag) => crdt.enableWinsFlag.enable(flag, "a"),
    (change) => flags.update(flags.bottom(), "k", change),
  ],
  [
    "accept",
    () => 1,
    (accept) =>
      crdt.createLongMessages(
        host,
        { ...channel, receive: (deliver) => deliver("b", Uint8Array.of(1)) },
        { accept },
      ),
  ],
  ...["bottom", "delta", "equals", "read"].map((name) => [
    `type.${name}`,
    gCounter[name],
    (callback) => receiveWith({ [name]: callback }),
  ]),
];

function listUpdate() {
  const list = crdt.createList(crdt.text, { replica: "b" });
  list.insert(0, "x");
  return list.takeUpdate();
}

test("a callback that returns a promise is refused by its name", (t) => {
  const refusal = (name) => ({
    instanceOf: crdt.InvalidArgumentError,
    message: new RegExp(`${name} .*promise`),
  });
  for (const [name, right, use] of uses) {
    t.notThrows(() => use(right), name);
    for (const wrong of [async () => {}, () => Promise.resolve()])
      t.throws(() => use(wrong), refusal(name), name);
  }
  for (const name of ["version", "take", "since"])
    t.throws(() => exchangeOf({ [name]: async () => {} }), refusal(`source.${name}`));
});

test("an async write that awaits nothing still works", (t) => {
  const type = crdt.gSet({ ...crdt.text, write: async (writer, value) => writer.text(value) });
  t.deepEqual([...type.add(new Set(), "x")], ["x"]);
});

test("anti-entropy needs an awaited host, and close sends the last changes", async (t) => {
  t.throws(() => exchangeOf({}, Promise.resolve(host)), { message: /await createHost/ });
  const exchange = exchangeOf();
  exchange.changed();
  await exchange.close();
  t.is(exchange.metrics().pushed, 1);
});

test("a replica id before an element is refused, but the arguments of forEach and reduce are not", (t) => {
  const { orSet, orMap, gSet, twoPhaseSet, text, integer, causalCounter } = crdt;
  for (const [name, type, method] of [
    ["orSet", orSet(text), "remove"],
    ["gSet", gSet(text), "add"],
    ["twoPhaseSet", twoPhaseSet(text), "add"],
    ["twoPhaseSet", twoPhaseSet(text), "remove"],
  ]) {
    const call = type[method].bind(type, type.bottom());
    const correct = () => {
      ["a", "b"].reduce(type[method], type.bottom());
      for (const all of [["a"], new Set("a"), new Map([["k", "a"]]), ["a"].values()]) all.forEach(call);
    };
    t.notThrows(correct);
    const state = type.bottom();
    t.throws(() => type[method](state, "ann", "draft"), {
      instanceOf: crdt.InvalidArgumentError,
      message: new RegExp(`^${name}.${method} takes no replica id`),
    });
    t.true(type.equals(state, type.bottom()));
  }
  const counts = orMap(integer, causalCounter);
  const state = counts.bottom();
  counts.update(state, 0, (count) => causalCounter.add(count, "ann", 1));
  t.notThrows(() => Array.from([7], counts.remove.bind(counts, state)));
  t.throws(() => counts.remove(state, "ann", 0), { message: /^orMap.remove takes no replica id/ });
  t.true(counts.has(state, 0));
});

test("a misspelled option is refused, but not what editors, servers and callbacks pass", (t) => {
  const options = { replica: "a" };
  const document = documentOf();
  const contents = [
    document,
    crdt.createText(options),
    crdt.decodeText(crdt.createText(options).encode(), options),
    crdt.createRichText(options),
    crdt.createList(crdt.json, options),
    crdt.createMovableList(crdt.json, options),
  ];
  const calls = [
    ...contents.map((one) => (more) => one.encode({ history: false, compact: true, ...more })),
    ...[...contents, titleOf(document)].map(
      (one) => (more) => one.trackUndo({ isShown: () => true, ...more }),
    ),
    (more) => document.takeUpdate({ compact: true, ...more }),
    (more) => crdt.documentSource(document, { forget: true, ...more }),
    (more) => authors(document, more),
    (more) => difference({ content: document }, { content: document }, more),
  ];
  for (const call of calls) {
    t.notThrows(() => call({ unset: undefined }), `${call}`);
    t.throws(() => call({ typo: 1 }), {
      instanceOf: crdt.InvalidArgumentError,
      message: /Unknown option "typo"/,
    });
  }
  t.throws(() => document.encode({ lengths: true }), { message: /Remove the option lengths/ });
  const click = Object.assign(new Event("click"), { clientX: 1 });
  for (const added of [click, 0, "key"])
    for (const one of contents) t.notThrows(() => [one.encode(added), one.takeUpdate(added)]);
});
