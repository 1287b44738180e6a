import test from "ava";
import { identifierOf, xor } from "../../src/core/identifiers.ts";
import { DeletionCheck } from "../../src/core/kademlia/deletion-check.ts";
import { KademliaRebalancer } from "../../src/core/kademlia/kademlia-rebalancer.ts";
import { Peers } from "../../src/core/kademlia/peers.ts";
import { Router } from "../../src/core/kademlia/router.ts";
import { nearestFirst, RoutingTable } from "../../src/core/kademlia/routing-table.ts";
import { entryOf, kademliaReplicaOf, keysIn } from "../support/replicas.ts";

const contact = (id) => ({ id, node: `n${id}` });
const idsOf = (contacts) => contacts.map(({ id }) => id);

test("a full bucket keeps its old contacts, and replaces a silent one with the newest that waits", (t) => {
  const table = new RoutingTable(0, 2);
  const heard = (id) => table.heard(contact(id))?.id;
  t.deepEqual([8, 9, 8, 4, 10, 10, 11, 12].map(heard), [
    undefined,
    undefined,
    undefined,
    undefined,
    9,
    undefined,
    9,
    9,
  ]);
  t.deepEqual([table.changed(), table.changed(), table.size], [[8, 9, 4], [], 3]);
  const without = (id) => {
    table.silent(contact(id));
    return idsOf(table.nearest(0, 9));
  };
  t.deepEqual([without(9), heard(13), without(13)], [[4, 8, 12], 12, [4, 8, 12]]);
  t.deepEqual(
    [without(8), without(11)],
    [
      [4, 11, 12],
      [4, 12],
    ],
  );
  t.deepEqual([table.changed(), table.changes], [[9, 12, 8, 11, 11], 8]);
});

test("the nearest contacts are those with the smallest distance", (t) => {
  const table = new RoutingTable(0, 99);
  const contacts = Array.from({ length: 30 }, (_, i) => contact(identifierOf(`${i}`)));
  for (const one of contacts) table.heard(one);
  for (const id of [1, contacts[7].id, identifierOf("x")])
    for (const count of [1, 5, 31])
      t.deepEqual(idsOf(table.nearest(id, count)), idsOf(nearestFirst(contacts, id).slice(0, count)));
});

test("a node remembers what its contacts have said, but only the latest of the other nodes", (t) => {
  const table = new RoutingTable(0, 2);
  const peers = new Peers(table);
  table.heard(contact(1));
  const nodes = Array.from({ length: 3_000 }, (_, i) => `n${i + 1}`);
  for (const node of nodes) peers.set(node, { createdMs: 7 });
  const kept = nodes.filter((node) => peers.get(node));
  t.true(kept.length <= 1_025);
  t.deepEqual([kept[0], kept.slice(-512)], ["n1", nodes.slice(-512)]);
});

test("a router remembers the addresses of its contacts, but not of all other nodes that it has met", (t) => {
  let connected = [];
  const router = new Router(
    { contacts: 1, requestTimeoutMs: 50, after: 0 },
    { self: contact(0), send: () => {}, tell: (effect) => connected.push(effect.contact.id) },
  );
  const add = (id) => router.add({ ...contact(id), address: `at ${id}` });
  for (let id = 4_096; id <= 5_200; id++) add(id);
  connected = [];
  for (const id of [4_096, 4_097, 5_200]) add(id);
  t.deepEqual(connected, [4_097]);
});

test("a router keeps a node that returns while a request is open, and uses the address that the node has reported", (t) => {
  const addresses = [];
  const router = new Router(
    { contacts: 2, requestTimeoutMs: 50, after: 0 },
    {
      self: contact(0),
      send: () => {},
      tell: (effect) => addresses.push(effect.contact.address),
      silent: () => {},
      isLeaving: () => false,
    },
  );
  const at = (address) => ({ ...contact(1), address });
  const sizeAfterTimeout = (meanwhile) => {
    router.ask(at("old"), { $case: "search", value: { id: 0, key: "" } }, () => {});
    if (meanwhile) router.add(meanwhile);
    for (let i = 0; i < 2; i++) {
      router.now += 50;
      router.advance();
    }
    return router.table.size;
  };
  router.add(at("old"));
  t.deepEqual([sizeAfterTimeout(at("new")), sizeAfterTimeout(), addresses], [1, 0, ["old", "new"]]);
});

/** A node that was away for too long, with the searches that it has begun. */
function returned(keys, members = 3) {
  const replica = kademliaReplicaOf(keys.map((key) => entryOf(key)));
  replica.updateState({ members, seenWallMs: 1 });
  const searches = [];
  const told = [];
  const check = new DeletionCheck(replica, {
    copies: members,
    whenAwayTooLong: "auto",
    search: (key, done) => searches.push({ key, done }),
    tell: ({ type }) => told.push(type),
  });
  const answer = (...said) => {
    const nearest = said.map((_, i) => contact(i));
    searches
      .shift()
      .done({ nearest, answers: new Map(nearest.map(({ node }, i) => [node, { said: said[i] }])) });
  };
  check.start();
  return { replica, check, searches, answer, told };
}

test("a returned node drops a value only if a majority answers, and a complete node does not have it", (t) => {
  const after = (members, ...said) => {
    const { replica, check, answer } = returned(["k"], members);
    answer(...said);
    return [replica.store.get("k")?.stamp.wallMs, check.isDone];
  };
  const unsure = { unverified: true };
  t.deepEqual(
    [after(3), after(5, {}), after(3, {})],
    [
      [1, false],
      [1, false],
      [undefined, true],
    ],
  );
  t.deepEqual(
    [after(3, unsure), after(3, unsure, {}), after(1, {}), after(1)],
    [
      [1, false],
      [undefined, true],
      [1, true],
      [1, true],
    ],
  );
  t.deepEqual(after(3, {}, { entry: entryOf("k", 7) }), [7, true]);
});

test("a returned node stops if the other holders have missed dropped tombstones too, and waits for one that has not", (t) => {
  const toldWith = (seenWallMs) => {
    const { replica, check, answer, told } = returned(["k"]);
    replica.updateState({ forgottenMs: 5 });
    answer({ unverified: true, seenWallMs });
    t.true(check.has("k"));
    return told;
  };
  t.deepEqual([toldWith(4), toldWith(5)], [["awayTooLong"], []]);
});

test("a returned node checks sixteen keys at a time, skips those that have arrived, and repeats the rest", (t) => {
  const keys = Array.from({ length: 20 }, (_, i) => `${i}`);
  const { replica, check, searches, answer } = returned(keys);
  check.start();
  t.is(searches.length, 16);
  for (const key of ["0", searches[0].key]) check.verified(key);
  for (let i = 0; i < 17; i++) answer({});
  check.start();
  t.is(searches.length, 2);
  while (searches.length > 0) answer();
  check.start();
  t.deepEqual([searches.length, replica.store.size, check.has("1"), check.has("0")], [2, 4, true, false]);
  replica.updateState({ seenWallMs: 10_000 });
  t.true(check.isDone);
});

/** A node with the key k. `near` has the known nodes, the nearest to the key first. */
function holder(near, entry = entryOf("k")) {
  const id = identifierOf("k");
  const contactOf = (node) => ({ node, id: xor(id, node.charCodeAt(0)) });
  const node = { replica: kademliaReplicaOf([entry]), near, changed: "", isUnverified: false, pending: [] };
  node.rebalancer = new KademliaRebalancer({
    replica: node.replica,
    self: "s",
    copies: 2,
    batchBytesMax: 1_000,
    nearest: (_, count, withLeavers) =>
      [...((withLeavers && node.leavers) || ""), ...node.near].slice(0, count).map(contactOf),
    changed: () => idsOf([...node.changed].map(contactOf)),
    isUnverified: () => node.isUnverified,
    now: () => 0,
    give: (to, _, done) => node.pending.push({ to: to.node, done }),
  });
  /** Runs a round, in which `accepting` store what they get. Returns the receivers, and "." if all owners had the entry. */
  node.round = (accepting = "abcdtuvwx", leftWith = undefined) => {
    const isSettled = node.rebalancer.round(leftWith);
    node.changed = "";
    const given = node.pending.splice(0);
    for (const { to, done } of given) done(accepting.includes(to));
    return given.map(({ to }) => to).join("") + (isSettled ? "." : "");
  };
  return node;
}

test("an owner sends an entry until the other owner has it, and again after a write, a failure or a hundred rounds", (t) => {
  const node = holder("stu");
  t.deepEqual([node.round(""), node.round(), node.round()], ["t", "t", "."]);
  node.replica.copy([entryOf("k", 2)]);
  t.deepEqual([node.round(), node.round()], ["t", "."]);
  node.rebalancer.forget("u");
  t.is(node.round(), ".");
  node.rebalancer.forget("t");
  node.rebalancer.round(undefined);
  t.true(node.rebalancer.isBusy);
  for (let i = 0; i < 2; i++) node.pending[0].done(true);
  node.pending = [];
  t.false(node.rebalancer.isBusy);
  t.is(Array.from({ length: 93 }, () => node.round()).join(""), `${".".repeat(92)}t`);
});

test("an entry follows nearer nodes, and is dropped only by a node far behind the owners", (t) => {
  const node = holder("stuvw");
  t.deepEqual([node.round(), node.round()], ["t", "."]);
  Object.assign(node, { near: "abstu", changed: "x" });
  t.is(node.round(), ".", "a change far from the key");
  node.changed = "w";
  t.deepEqual([node.round(), node.round(), keysIn(node.replica)], ["ab", ".", ["k"]]);
  Object.assign(node, { near: "abcde", changed: "c" });
  t.deepEqual([node.round(), keysIn(node.replica)], [".", []]);
});

test("a leaving node hands over what it had, and does not wait for later writes", (t) => {
  const node = holder("stu");
  t.deepEqual([node.round(), node.round(), node.round("", 1)], ["t", ".", "u"]);
  node.replica.copy([entryOf("k", 2)]);
  t.deepEqual([node.round("tu", 1), node.round("", 1), keysIn(node.replica)], ["tu.", ".", []]);
  const last = holder("st");
  t.deepEqual([last.round("t", 1), last.round("t", 1), keysIn(last.replica)], ["t", ".", ["k"]]);
});

test("an unverified value is not sent, and an old tombstone is dropped once the owners have it", (t) => {
  const node = holder("st", entryOf("k", 9_500, { deleted: true }));
  node.isUnverified = true;
  t.is(node.round(), "");
  node.isUnverified = false;
  t.deepEqual([node.round(), node.round(), keysIn(node.replica)], ["t", ".", ["k"]]);
  node.replica.clock.wallMs += 501;
  t.deepEqual([node.round(), keysIn(node.replica)], [".", []]);
});

test("an old tombstone stays until a nearby node that is leaving has it, because that node may have a spare copy", (t) => {
  const node = holder("st", entryOf("k", 1, { deleted: true }));
  node.leavers = "u";
  t.deepEqual([node.round("t"), node.round("u"), keysIn(node.replica)], ["tu", "u", ["k"]]);
  t.deepEqual([node.round(), keysIn(node.replica)], [".", []]);
});
