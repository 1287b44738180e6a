import { Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { ClusterGuard } from "../src/cluster-guard.ts";
import {
  type ClusterIdentity,
  identityOfAdoption,
  identityOfCopy,
  newIdentity,
} from "../src/cluster-identity.ts";

/** A node as its peers see it, and its folder. */
class Node {
  readonly id: string;
  readonly epoch: number;
  readonly guard: ClusterGuard;
  lineage: ClusterIdentity;
  /** Its announcement to its peers. */
  readonly announced: [peer: string, said: string][] = [];

  constructor(id: string, lineage: ClusterIdentity, epoch = 1, cluster = "shop", sameClusterOnly?: boolean) {
    this.id = id;
    this.epoch = epoch;
    this.lineage = lineage;
    this.guard = new ClusterGuard({
      id,
      cluster,
      epoch,
      lineage,
      sameClusterOnly,
      met: () => {},
      learned: (learned) => {
        this.lineage = learned;
      },
      announce: (peers, said) => {
        for (const peer of peers) this.announced.push([peer, said]);
      },
    });
  }

  restart(lineage: ClusterIdentity = this.lineage): Node {
    return new Node(this.id, lineage, this.epoch + 1);
  }
}

let drawn = 0;
const fresh = (id: string): Node => new Node(id, newIdentity(id, `drawn${drawn++}`));

/** Connects one node to another: each judges the greeting of the other. Returns the reason if one refuses. */
function link(from: Node, to: Node): string | undefined {
  return (
    to.guard.judge(from.id, from.guard.say(), "comes") ?? from.guard.judge(to.id, to.guard.say(), "admits")
  );
}

function spread(nodes: readonly Node[]): void {
  for (let said = true; said;) {
    said = false;
    for (const node of nodes)
      for (const [peer, text] of node.announced.splice(0)) {
        said = true;
        nodes.find(({ id }) => id === peer)?.guard.onAnnouncement(node.id, text);
      }
  }
}

/** Returns the reasons of all refusals. */
function linkAll(nodes: readonly Node[]): string[] {
  const refusals = nodes.flatMap((node) =>
    nodes.flatMap((peer) => (node !== peer && link(node, peer)) || []),
  );
  spread(nodes);
  return refusals;
}

/** A cluster that has made a decision. Its first node leads and is connected to all others. */
function cluster(...ids: string[]): Node[] {
  const nodes = ids.map(fresh);
  for (const node of nodes) if (node !== nodes[0]) link(node, nodes[0]!);
  for (const node of nodes) node.guard.settle(ids);
  spread(nodes);
  return nodes;
}

const copied = (nodes: readonly Node[]): Node[] =>
  nodes.map((node) => node.restart(identityOfCopy(node.lineage)));

test("a settled cluster is known to all its nodes, and admits new nodes and nodes with new disks", (t) => {
  const [a, b, c] = cluster("a", "b", "c");
  t.deepEqual(
    [a!, b!, c!].map((node) => node.lineage.settled),
    [true, true, true],
  );
  const founders = [...a!.lineage.founders];
  const d = fresh("d");
  t.is(link(d, b!), undefined);
  for (const { lineage } of [a!, b!, d]) t.deepEqual(lineage.founders, founders, "d is no founder");
  t.is(link(a!, d), undefined);
  const wiped = fresh("c");
  t.is(link(wiped, a!), undefined);
  t.is(link(wiped, d), undefined);
});

test("two clusters that were founded separately refuse each other, whatever the names of their nodes", (t) => {
  const [a] = cluster("a", "b", "c");
  for (const [other] of [cluster("a", "b", "c"), cluster("x", "y")]) {
    const said = link(other!, a!);
    t.regex(said ?? "", /belongs to cluster shop of a, b, c, and . to another/);
    t.truthy(link(a!, other!));
  }
});

test("undecided nodes that meet each other first can still join a cluster that knows their ids", (t) => {
  const [a, , , d] = cluster("a", "b", "c", "d", "e");
  const [b, c] = ["b", "c"].map(fresh) as [Node, Node];
  t.is(link(b, c) ?? link(c, b), undefined);
  t.is(link(b, a!), undefined);
  spread([b, c]);
  t.is(link(d!, c), undefined);
  for (const { lineage } of [b, c]) t.like(lineage, { founders: a!.lineage.founders, settled: true });
});

test("undecided nodes refuse a cluster with the same ids as soon as one of them may found its own", (t) => {
  const ids = ["a", "b", "c"];
  const [other] = cluster(...ids);
  const nodes = ids.map(fresh);
  for (const node of nodes) for (const peer of nodes) if (node !== peer) link(node, peer);
  t.false(nodes[0]!.guard.found(ids), "the others have not heard of it");
  spread(nodes);
  t.true(nodes[0]!.guard.found(ids));
  for (const node of nodes) {
    const restarted = new Node(node.id, node.lineage, 2);
    for (const one of [node, restarted]) t.regex(link(one, other!) ?? "", /same names/);
  }
});

test("founders do not begin if a cluster has admitted one of them in the meantime", (t) => {
  const ids = ["a", "b", "c"];
  const [other] = cluster(...ids);
  const nodes = ids.map(fresh);
  const [a, b, c] = nodes as [Node, Node, Node];
  for (const node of nodes) for (const peer of nodes) if (node !== peer) link(node, peer);
  a.guard.found(ids);
  spread([a, b]);
  t.is(link(c, other!), undefined);
  for (const node of [...nodes, ...nodes]) {
    t.false(node.guard.found(ids));
    spread(nodes);
  }
});

test("with sameClusterOnly: false, two clusters still refuse each other, but a client may talk to both", (t) => {
  const [a, c] = [cluster("a", "b"), cluster("c", "d")].map(
    ([{ id, lineage }]) => new Node(id, lineage, 2, "shop", false),
  );
  const stranger = new Node("x", { ...newIdentity("x", "1"), settled: true }, 1, "blog", false);
  t.regex(link(stranger, a!) ?? "", /cluster blog of x/);
  const client = new Node("x", newIdentity("x", "1"), 1, "client", false);
  t.is(link(client, a!) ?? link(client, c!), undefined);
  t.regex(link(client, fresh("e")) ?? "", /x to cluster client/);
});

test("nodes that have met before they each begin a cluster alone stay apart", (t) => {
  const nodes = ["a", "x", "b"].map(fresh);
  const [a, x, b] = nodes as [Node, Node, Node];
  linkAll(nodes);
  t.deepEqual([a.guard.begin(), x.guard.begin()], [true, true]);
  t.is(link(b, a), undefined);
  t.truthy(link(b, x) && link(a, x));
});

test("groups with only some of the nodes do not split a cluster whose nodes know each other", (t) => {
  const nodes = ["a", "b", "c", "d"].map(fresh);
  const [a, b, c, d] = nodes as [Node, Node, Node, Node];
  for (const node of nodes) for (const peer of nodes) if (node !== peer) node.guard.told(peer.id);
  link(a, b);
  link(c, d);
  for (const node of [a, b]) node.guard.settle(["a", "b"]);
  for (const node of [c, d]) node.guard.settle(["c", "d"]);
  for (const node of nodes) for (const peer of nodes) if (node !== peer) t.is(link(node, peer), undefined);
  t.true(a.lineage.settled);
});

test("a copy of a cluster becomes a cluster of its own, and the original refuses it", (t) => {
  const original = cluster("a", "b", "c");
  const [a, b, c] = copied(original);
  t.is(link(a!, b!) ?? link(c!, a!), undefined);
  spread([a!, b!, c!]);
  for (const node of original) t.truthy(link(a!, node));
  for (const node of original) t.truthy(link(node, b!));
  t.is(link(b!, a!), undefined);
  t.false(original[1]!.guard.provesOutdated(link(original[1]!, a!)!), "the original must not stop");
  t.is(link(a!.restart(), b!), undefined);
});

test("copies of only some voters and a new folder hear each other, and still return to the original cluster", (t) => {
  const [a, b, c, d] = cluster("a", "b", "c", "d", "e");
  const others = [...copied([b!, c!, d!]), fresh("e")];
  t.deepEqual([...linkAll(others), ...linkAll(others)], []);
  t.deepEqual([others[3]!.guard.founders, others[3]!.guard.begin()], [others[0]!.guard.founders, false]);
  t.is(link(others[0]!, a!), undefined);
  spread(others);
  t.deepEqual(linkAll([a!, ...others]), []);
  for (const { guard } of others) t.deepEqual(guard.founders, a!.lineage.founders);
});

test("a first node that has moved together with a client returns to the cluster that has grown from it", (t) => {
  const nodes = ["a", "b", "c", "client"].map(fresh);
  const [a, b, c, client] = nodes as [Node, Node, Node, Node];
  a.guard.begin();
  linkAll(nodes);
  for (const { guard } of [a, b, c]) guard.settle(["a", "b", "c"]);
  const moved = copied([a, client]);
  linkAll(moved);
  t.is(link(moved[0]!, b), undefined);
  spread(moved);
  t.deepEqual(linkAll([...moved, b, c]), []);

  const all = copied(nodes);
  linkAll(all);
  t.truthy(link(all[3]!, b), "with copies of all voters, the client belongs to the separate cluster");
});

test("originals, copies that have started, and new folders belong together once all are adopted", (t) => {
  const [a, b, c] = cluster("a", "b", "c", "d", "e");
  const others = [...copied([b!, c!]), fresh("d"), fresh("e")];
  linkAll(others);
  const adopted = [a!, ...others].map((node) => node.restart(identityOfAdoption(node.lineage)));
  t.regex(link(adopted[1]!, others[1]!) ?? "", /adoptFolder was called for only one.*call it for the other/);
  t.deepEqual(linkAll(adopted), []);
});

test("nodes without consensus refuse their copies and their adopted folders, which belong together", (t) => {
  const original = ["a", "b", "c"].map(fresh);
  linkAll(original);
  const adopted = original.map((node) => node.restart(identityOfAdoption(node.lineage)));
  for (const others of [copied(original.slice(1)), adopted]) {
    t.deepEqual(linkAll(others), []);
    t.truthy(link(others[1]!, original[0]!) && link(original[0]!, others[1]!));
  }
});

test("the copy of a sole voter stays open to its old peers, until it has grown without them", (t) => {
  const [a, old, b] = ["a", "old", "b"].map(fresh) as [Node, Node, Node];
  link(old, a);
  const [copy] = copied([a]) as [Node];
  copy.guard.settle(["a"]);
  t.deepEqual(linkAll([copy, b]), []);
  t.is(link(copy.restart(), old.restart()), undefined);
  copy.guard.settle(["a", "b"]);
  spread([copy, b]);
  t.truthy(link(copy, old) && link(b, old));
});

test("a node that has moved is admitted again, although its folder was copied twice", (t) => {
  const [a, b, c] = cluster("a", "b", "c");
  const [moved] = copied(copied([c!]));
  t.is(link(moved!, a!), undefined);
  t.is(link(b!, moved!), undefined);
  t.deepEqual(moved!.lineage.founders, a!.lineage.founders);
  t.is(link(moved!.restart(), b!.restart()), undefined);
});

test("a copy that meets a node of the original cluster first waits until it is admitted", (t) => {
  const [a, b, c] = cluster("a", "b", "c");
  const [copyOfA, copyOfB, copyOfC] = copied([a!, b!, c!]);
  t.regex(link(a!, copyOfB!) ?? "", /b runs on a copy of its folder/);
  t.is(copyOfB!.guard.judge("a", a!.guard.say(), "found"), undefined);
  t.is(link(copyOfB!, copyOfC!) ?? link(copyOfB!, copyOfA!), undefined);
  t.truthy(link(a!, copyOfB!));
  t.truthy(copyOfB!.guard.judge("a", a!.guard.say(), "found"));
});

test("a copy that is refused because the original node is running changes nothing", (t) => {
  const [a, b] = cluster("a", "b", "c");
  const often = new Node("b", identityOfCopy(b!.lineage), 100);
  // The transport refuses the node after this verdict.
  t.is(a!.guard.judge("b", often.guard.say(), "comes"), undefined);
  t.is(link(b!, a!), undefined);
});

test("a restored folder is refused, with advice; a new disk is not", (t) => {
  const [a, b] = cluster("a", "b");
  const yesterday = b!.lineage;
  const later = b!.restart().restart();
  t.is(link(later, a!), undefined);
  const back = new Node("b", yesterday, 2);
  t.regex(link(back, a!) ?? "", /start 2, and start 3 was heard before.*empty folder/);
  t.is(link(fresh("b"), a!), undefined);
});

test("folders adopted into one cluster belong to that cluster only", (t) => {
  const original = cluster("a", "b", "c");
  const adopt = (seed: string) =>
    original.map((node) => new Node(node.id, identityOfAdoption(node.lineage, seed), 9, seed));
  const [a, b] = adopt("staging");
  t.is(link(a!, b!), undefined);
  t.truthy(link(a!, adopt("test")[1]!));
  for (const node of original) t.truthy(link(a!, node));
});

test("a peer without a greeting is admitted, one with an invalid greeting is not", (t) => {
  const [a] = cluster("a", "b");
  t.is(a!.guard.judge("old", undefined, "comes"), undefined);
  const founders = Array.from({ length: 101 }, (_, i) => `x/${i}`);
  const wrong = [{ mark: 1, founders: [] }, { mark: "x/1" }, { mark: "x/1", founders }];
  const texts = wrong.map((lineage) => JSON.stringify({ cluster: "shop", epoch: 1, lineage }));
  for (const text of ["", "{}", "null", '{"lineage":{}}', ...texts])
    t.truthy(a!.guard.judge("x", new TextEncoder().encode(text), "comes"));
});

test("a greeting fits in 1,024 bytes with the longest names", (t) => {
  const ids = Array.from({ length: 30 }, (_, i) => `${i}`.padStart(64, "x"));
  const nodes = ids.map((id) => new Node(id, newIdentity(id, "0123456789a"), 1, "c".repeat(64)));
  for (const node of nodes) for (const peer of nodes) if (node !== peer) link(node, peer);
  for (const { guard } of nodes) t.true(guard.say().length <= 1_024, `${guard.say().length}`);
});

test("the voters of a cluster never split, in whatever order they meet", async (t) => {
  const ids = ["a", "b", "c", "d", "e"];
  const situations = new Situations("two settled nodes meet", "a settled node restarts");
  const kinds = ["link", "link", "link", "restart", "decide"].map((what) =>
    fc.record({ from: fc.nat(4), to: fc.nat(4), what: fc.constant(what) }),
  );
  await fc.assert(
    fc.property(swarm(kinds, 60), (steps) => {
      const nodes = ids.map(fresh);
      const links = ids.map(() => new Set<number>());
      for (const { from, to, what } of steps) {
        const node = nodes[from]!;
        if (what === "restart") {
          situations.reach("a settled node restarts", node.lineage.settled);
          nodes[from] = node.restart();
          links[from]!.clear();
        } else if (what === "link" && from !== to) {
          situations.reach("two settled nodes meet", node.lineage.settled && nodes[to]!.lineage.settled);
          const refused = link(node, nodes[to]!);
          if (refused) throw new Error(refused);
          links[from]!.add(to);
          links[to]!.add(from);
        } else if (links[from]!.size >= 2) node.guard.settle(ids);
      }
    }),
  );
  t.deepEqual(situations.missed, []);
});

test("a cluster settles once all configured peers were met, and a disconnected one is no longer expected", (t) => {
  const [a, b] = ["a", "b"].map(fresh) as [Node, Node];
  for (const peer of ["b", "gone"]) a.guard.told(peer);
  t.is(link(a, b), undefined);
  a.guard.settle(["a"]);
  t.false(a.lineage.settled, "a single elector decides nothing");
  t.is(a.lineage.founders.length, 2, "what a node learns is stored, even if its cluster is not settled");
  a.guard.settle(["a", "b"]);
  t.false(a.lineage.settled, "one peer was never met");
  a.guard.told("gone", false);
  a.announced.length = 0;
  t.is(link(a, b), undefined);
  t.true(a.lineage.settled);
  t.deepEqual(
    a.announced.map(([peer]) => peer),
    ["b"],
  );
  spread([a, b]);
  t.true(b.lineage.settled);
  t.is(link(a, fresh("c")), undefined);
  t.deepEqual(a.announced, [], "the cluster is announced once");
});

test("a client that belongs to no cluster may return with an older folder", (t) => {
  const { guard } = new Node("a", newIdentity("a", "1"), 1, "shop", false);
  const greeting = (epoch: number): Uint8Array =>
    new TextEncoder().encode(JSON.stringify({ cluster: "client", epoch, lineage: newIdentity("x", "1") }));
  t.is(guard.judge("x", greeting(5), "comes"), undefined);
  t.is(guard.judge("x", greeting(4), "comes"), undefined);
});

test("new nodes that have met a copy decide on their own, unless the copy leads them", (t) => {
  for (const leader of ["a", "x"]) {
    const [a, b] = [fresh("a"), fresh("b")];
    const copy = new Node("x", identityOfCopy(fresh("x").lineage));
    t.deepEqual([link(copy, a), link(copy, b), link(a, b)], [undefined, undefined, undefined]);
    a.guard.settle(["a", "b"], leader);
    t.is(a.lineage.settled, leader === "a");
  }
});

/** The only voter of a cluster, with a client that it has admitted. */
function soleVoter(): [voter: Node, client: Node] {
  const [a, client] = [fresh("a"), fresh("client")];
  a.guard.begin();
  link(client, a);
  return [a, client];
}

function moved(node: Node): Node {
  const [copy] = copied([node]) as [Node];
  copy.guard.goOn("adopted-itself");
  return copy;
}

/** A copy refuses a node of its original cluster, and dials back. */
const linkEitherWay = (one: Node, other: Node): string | undefined => link(one, other) && link(other, one);

test("the new nodes of a moved sole voter refuse other clusters, and its earlier clients are still admitted", (t) => {
  const [original, client] = soleVoter();
  const [other] = cluster("a", "b", "c");
  const once = moved(original);
  const learner = fresh("learner");
  t.is(link(learner, once) ?? link(learner.restart(), once), undefined);
  learner.guard.settle(["a"], "a");
  t.regex(link(learner, other!) ?? "", /both have decided/);
  const twice = moved(once);
  for (const node of [learner.restart(), client, learner.restart().restart()])
    t.is(linkEitherWay(node, twice), undefined, node.id);
});

test("new nodes with the old ids stay with a recovered copy, also if they first elect a leader of their own", (t) => {
  const [a] = copied(cluster("a", "b", "c")) as [Node];
  const added = ["b", "c"].map(fresh);
  linkAll([a, ...added]);
  a.guard.goOn("recovered");
  spread([a, ...added]);
  for (const node of added) node.guard.settle(["b", "c"], "b");
  spread([a, ...added]);
  t.deepEqual(linkAll([a.restart(), ...added]), []);
});

test("a group of its own does not let one copy of several voters go on", (t) => {
  const a = moved(cluster("a", "b", "c")[0]!);
  const guest = fresh("d");
  link(guest, a);
  t.false(guest.lineage.settled);
});

test("only a peer that has connected without a greeting lacks a host", (t) => {
  const [a, b] = [fresh("a"), fresh("b")];
  link(b, a);
  a.guard.judge("feed", undefined, "admits");
  t.deepEqual(
    ["feed", "b", "silent"].map((peer) => a.guard.lacksHost(peer)),
    [true, false, false],
  );
});
