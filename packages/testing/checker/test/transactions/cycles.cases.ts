import test from "ava";
import { stronglyConnected } from "../../src/transactions/components.ts";
import { classify, findCycles } from "../../src/transactions/cycles.ts";
import { type Dependency, DependencyGraph } from "../../src/transactions/graph.ts";
import { createRandom } from "../support/arbitrary.ts";

/** Creates a graph from edges such as "0 rw 1". Nodes from `transactions` on are junctions. */
function graphOf(transactions: number, junctions: number, ...edges: string[]): DependencyGraph {
  const graph = new DependencyGraph(transactions);
  for (let node = 0; node < transactions; node++) graph.admit(node);
  for (let i = 0; i < junctions; i++) graph.junction();
  for (const edge of edges) {
    const [from, kind, to] = edge.split(" ");
    graph.add({ from: Number(from), to: Number(to), kind: kind as Dependency });
  }
  return graph;
}

const found = (graph: DependencyGraph) =>
  findCycles(graph, 10_000).found.map(({ kind, cycle }) => [kind, ...cycle.map((edge) => edge.from)]);

test("a cycle without adjacent rw edges is found even if shorter cycles have them", (t) => {
  const graph = graphOf(
    6,
    0,
    ...["0 rw 1", "1 ww 2", "2 rw 3", "3 ww 0"],
    ...["1 rw 4", "4 ww 0", "3 rw 5", "5 ww 2"],
  );
  t.deepEqual(
    found(graph).map(([kind]) => kind),
    ["G-nonadjacent", "G2-item"],
  );
  t.deepEqual(found(graph)[0], ["G-nonadjacent", 0, 1, 2, 3]);
});

test("an edge through a junction has the kind of the incoming edge", (t) => {
  t.deepEqual(found(graphOf(2, 1, "0 rw 2", "2 ww 1", "1 wr 0")), [["G-single", 0, 1]]);
  t.deepEqual(found(graphOf(3, 1, "0 rw 3", "3 ww 1", "1 rw 2", "2 ww 0")), [["G2-item", 0, 1, 2]]);
  t.deepEqual(found(graphOf(2, 1, "0 ww 2", "2 ww 1", "1 ww 0")), [["G0", 0, 1]]);
});

test("a transaction with edges to and from a junction does not precede itself", (t) => {
  t.deepEqual(found(graphOf(1, 1, "0 rw 1", "1 ww 0")), []);
  t.deepEqual(found(graphOf(2, 1, "0 rw 2", "2 ww 0", "2 ww 1")), []);
});

test("a cycle is classified by its own edges", (t) => {
  const kindOf = (...kinds: Dependency[]): string =>
    classify(kinds.map((kind, i) => ({ from: i, to: (i + 1) % kinds.length, kind })));
  t.is(kindOf("ww", "ww"), "G0");
  t.is(kindOf("ww", "wr"), "G1c");
  t.is(kindOf("rw", "wr"), "G-single");
  t.is(kindOf("rw", "ww", "rw", "wr"), "G-nonadjacent");
  t.is(kindOf("rw", "ww", "rw"), "G2-item");
  t.is(kindOf("rw", "rw"), "G2-item");
  t.is(kindOf("ww", "rt"), "G0-realtime");
  t.is(kindOf("wr", "rt"), "G1c-realtime");
  t.is(kindOf("rw", "rt"), "G-single-realtime");
  t.is(kindOf("rw", "rt", "rw", "ww"), "G2-item-realtime");
});

test("strongly connected components of a long chain of cycles", (t) => {
  const n = 30_000;
  const successors = (node: number): number[] => (node % 3 === 2 ? [node - 2, node + 1] : [node + 1]);
  const components = stronglyConnected(n, (node) => successors(node).filter((next) => next < n));
  t.is(components.length, n / 3);
  for (const component of components.slice(0, 100)) {
    const [min] = component.sort((a, b) => a - b);
    t.deepEqual(component, [min!, min! + 1, min! + 2]);
  }
});

test("in drawn graphs, each component has exactly the nodes that reach each other", (t) => {
  const random = createRandom(1);
  const nodes = [0, 1, 2, 3, 4, 5, 6];
  for (let i = 0; i < 200; i++) {
    const out = nodes.map(() => nodes.filter(() => random() < 0.22));
    const reached = nodes.map((node) => new Set([node]));
    for (const set of reached) for (const node of set) for (const next of out[node]!) set.add(next);
    const groups = nodes.map((node) =>
      nodes.filter((other) => reached[node]!.has(other) && reached[other]!.has(node)),
    );
    const components = stronglyConnected(nodes.length, (node) => out[node]!).map((one) =>
      one.sort().join(""),
    );
    const expected = new Set(groups.filter(({ length }) => length > 1).map((group) => group.join("")));
    t.is(components.sort().join(), [...expected].sort().join());
  }
});

test("each component gives its own cycle, and a node may be passed after either kind of edge", (t) => {
  t.is(found(graphOf(4, 0, "0 ww 1", "1 ww 0", "1 ww 2", "2 ww 3", "3 ww 2")).length, 2);
  // The shortest way to 3 ends with a missed write, which the next one must not follow.
  const graph = graphOf(6, 0, "0 rw 1", "1 ww 2", "2 rw 3", "2 ww 4", "4 ww 3", "3 rw 5", "5 ww 0", "5 rw 1");
  t.true(found(graph).some(([kind]) => kind === "G-nonadjacent"));
});

test("a path that passes one transaction twice is no cycle of its own", (t) => {
  const graph = graphOf(4, 0, "0 rw 1", "1 ww 2", "2 ww 1", "1 rw 3", "3 ww 0");
  t.deepEqual(
    found(graph).map(([kind]) => kind),
    ["G0", "G2-item"],
  );
});
