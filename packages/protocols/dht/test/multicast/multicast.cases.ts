import test from "ava";
import { MulticastCore } from "../../src/core/multicast/multicast-core.ts";

/** Cores on a network without delays. */
class Nodes {
  now = 0;
  down = new Set();
  delivered = [];
  sent = [];
  delay = () => 0;

  constructor(count) {
    this.members = Array.from({ length: count }, (_, i) => `n${i}`);
    this.cores = new Map(this.members.map((id) => [id, this.start(id)]));
  }

  start(self, processId = self) {
    return new MulticastCore({
      self,
      processId,
      members: () => this.members,
      refreshIntervalMs: 100,
      delay: (node) => this.delay(node),
    });
  }

  /** Delivers all messages. Returns `node:missed` for each delivery. */
  settle() {
    for (let isBusy = true; isBusy;) {
      isBusy = false;
      for (const [id, core] of this.cores)
        for (const effect of core.drain()) {
          isBusy = true;
          if (effect.type === "deliver") this.delivered.push(`${id}:${effect.missed}`);
          else if (!this.down.has(id) && !this.down.has(effect.to)) {
            this.sent.push({ from: id, ...effect });
            this.cores.get(effect.to).receive(id, effect.message, this.now);
          }
        }
    }
    return this.delivered.splice(0).sort();
  }

  run(ms) {
    for (const end = this.now + ms; this.now <= end; this.now += 50) {
      for (const core of this.cores.values()) core.advance(this.now);
      this.settle();
    }
    this.now -= 50;
    return this;
  }

  join(...ids) {
    for (const id of ids) this.cores.get(id).join("g", this.now);
    this.settle();
    return this;
  }

  send(from, group = "g") {
    this.cores.get(from).send(group, Uint8Array.of(1), this.now);
    return this.settle();
  }

  sum(name) {
    return [...this.cores.values()].reduce((sum, core) => sum + core.metrics()[name], 0);
  }

  /** The node that numbers the messages. */
  get root() {
    return this.sent.find(({ message }) => message.kind.$case === "parcel").from;
  }
}

const all = (ids, missed = 0) => ids.map((id) => `${id}:${missed}`).sort();

test("each member gets each message once, and the tree is gone when the last one has left", (t) => {
  const nodes = new Nodes(40).run(0);
  const members = nodes.members.filter((_, i) => i % 4 === 1);
  nodes.join(...members);
  for (const from of ["n0", "n1"]) t.deepEqual(nodes.send(from), all(members));
  t.deepEqual(nodes.send("n0", "other"), []);
  const edges = nodes.sum("children");
  t.deepEqual([nodes.sum("groups"), nodes.sum("forwarded_total")], [10, 2 * edges]);
  t.is(edges, 10 + nodes.sum("forwarding") - 1);
  t.deepEqual(nodes.run(1_000).send("n2"), all(members));
  while (members.length > 0) {
    for (const group of ["g", "unknown"]) nodes.cores.get(members[0]).leave(group);
    members.shift();
    nodes.settle();
    t.deepEqual(nodes.send("n0"), all(members));
  }
  t.deepEqual(
    ["groups", "forwarding", "children"].map((name) => nodes.sum(name)),
    [0, 0, 0],
  );
});

test("a member learns how many messages it has missed, and ignores repeated ones", (t) => {
  const nodes = new Nodes(2).run(0).join("n0", "n1");
  nodes.send("n0");
  const { root } = nodes;
  const other = root === "n0" ? "n1" : "n0";
  nodes.down.add(other);
  for (let i = 0; i < 2; i++) nodes.send(root);
  nodes.down.clear();
  t.true(nodes.send(root).includes(`${other}:2`));
  for (const { from, to, message } of nodes.sent.splice(0))
    if (message.kind.$case === "parcel") nodes.cores.get(to).receive(from, message, 0);
  t.deepEqual(nodes.settle(), []);
  nodes.cores.set(root, nodes.start(root, "restarted"));
  t.deepEqual(nodes.run(100).send(other), [`${other}:0`], "a restarted root counts from 1");
});

test("a silent child is removed after three intervals, and a tree follows a change of the members", (t) => {
  const nodes = new Nodes(8).run(0).join("n1", "n2", "n3");
  nodes.send("n0");
  const { root } = nodes;
  const members = ["n1", "n2", "n3"].filter((id) => id !== root);
  nodes.cores.set("new", nodes.start("new"));
  nodes.members = nodes.members.map((id) => (id === root ? "new" : id));
  nodes.down.add(root);
  t.deepEqual(nodes.run(100).send("new"), all(members));
  const pair = new Nodes(2).run(0).join("n0", "n1");
  pair.down.add("n0");
  t.deepEqual([pair.run(250).sum("children"), pair.run(50).sum("children")], [1, 0]);
});

test("a message is passed on at most eight times, and a member remembers eight roots", (t) => {
  const nodes = new Nodes(2).run(0).join("n0", "n1");
  nodes.send("n0");
  const core = nodes.cores.get(nodes.root === "n0" ? "n1" : "n0");
  const hear = ($case, value) => {
    core.receive("x", { group: "g", kind: { $case, value } }, 0);
    return core.drain();
  };
  t.like(hear("post", { hops: 7 }), [{ message: { kind: { value: { hops: 8 } } } }]);
  t.deepEqual(hear("post", { hops: 8 }), []);
  const isNew = (root) => hear("parcel", { root, number: 1 }).length;
  t.is([..."abcdefghaia"].map(isNew).join(""), "11111111011");
});

test("a node changes its parent only for one that is at most half as far, or if the members change", (t) => {
  const nodes = new Nodes(40).run(0);
  nodes.join(...nodes.members);
  const parents = new Set(nodes.sent.map(({ to }) => to));
  /** Whether a node leaves its parent once the first parents have this delay, and all other nodes 10. */
  const leavesAt = (far) => {
    nodes.delay = (node) => (parents.has(node) ? far : 10);
    nodes.sent = [];
    return nodes.run(200).sent.some(({ message }) => message.kind.$case === "leave");
  };
  nodes.members = nodes.members.toReversed();
  t.deepEqual([leavesAt(19), leavesAt(20), leavesAt(6), leavesAt(6)], [false, true, false, false]);
  nodes.members = [...nodes.members, "new"];
  nodes.down.add("new");
  t.true(leavesAt(6));
});

test("a group's only member counts what it has missed in a silence, unless the group was unused for ten minutes", (t) => {
  for (const member of ["n0", "n1", "n2", "n3"]) {
    const nodes = new Nodes(4).run(0).join(member);
    if (nodes.sent.length === 0) continue;
    nodes.send(member);
    const { root } = nodes;
    /** Sends a message before each pause of a silence, and one after the silence. */
    const afterSilence = (...pausesMs) => {
      nodes.down.add(member);
      nodes.run(400);
      for (const ms of pausesMs) {
        nodes.send(root);
        nodes.now += ms;
        nodes.run(0);
      }
      t.is(nodes.sum("forwarding"), 0);
      nodes.down.clear();
      return nodes.run(100).send(root);
    };
    t.deepEqual(afterSilence(599_000, 599_000), [`${member}:2`]);
    t.deepEqual(afterSilence(601_000), [`${member}:0`]);
    nodes.cores.get(member).leave("g");
    nodes.settle();
    nodes.send(root);
    t.deepEqual(nodes.join(member).send(root), [`${member}:0`], "a node that had left has missed nothing");
  }
});

test("a node that leaves and joins again in one turn keeps its place in the tree", (t) => {
  const nodes = new Nodes(2).run(0).join("n0", "n1");
  nodes.send("n0");
  const other = nodes.root === "n0" ? "n1" : "n0";
  nodes.cores.get(other).leave("g");
  nodes.join(other).down.add(other);
  nodes.send(nodes.root);
  nodes.down.clear();
  t.true(nodes.send(other).includes(`${other}:1`));
  t.false(nodes.sent.some(({ message }) => message.kind.$case === "leave"));
});
