import type { NodeId } from "@coterie/ports";
import test from "ava";
import { type MemberChanges, type Suite, simulate } from "../../src/index.ts";

interface Node {
  readonly id: NodeId;
}

/** A cluster that keeps its members outside the world. Each change fails at its first attempt. */
function cluster(more: Partial<MemberChanges<Node>> = {}): Suite<Node, null> {
  const members = new Set(["n1", "n2", "n3"]);
  const tried = new Set<string>();
  const change = (kind: "add" | "delete") => (node: Node, id: NodeId) => {
    if (!members.has(node.id) || node.id === id) throw new Error(`${node.id} was asked about ${id}`);
    if (tried.size < tried.add(`${kind} ${id}`).size) throw new Error("no leader");
    members[kind](id);
  };
  return {
    name: "members",
    nodes: 5,
    faults: ["crash"],
    calls: 30,
    node(host, nodes) {
      if (nodes.join() !== "n1,n2,n3") throw new Error(`${host.id} has got the nodes ${nodes}`);
      return { id: host.id };
    },
    workload: { draw: () => null, perform: () => null },
    members: { add: change("add"), remove: change("delete"), ...more },
    converged: (nodes) => String(nodes.map(({ id }) => id).sort()) === String([...members].sort()),
  };
}

test("members: each change is repeated under crashes, and the run ends with the new members", async (t) => {
  const made = new Set<string>();
  for (let seed = 1; seed <= 10; seed++) {
    const report = await simulate({ ...cluster(), seed });
    t.true(report.ok, report.story);
    for (const kind of ["add", "remove"]) {
      t.is(report.faults.get(kind) ?? 0, report.plan.steps.filter((step) => step.do === kind).length);
      if (report.faults.has(kind)) made.add(kind);
    }
  }
  t.is(made.size, 2);
});

test("members: a node starts only for its addition, and a change that never succeeds is a violation", async (t) => {
  const started = new Set<NodeId>();
  const refuse = (): never => {
    throw new Error("refused");
  };
  const suite = cluster({ add: refuse, remove: refuse });
  const report = await simulate({ ...suite, seed: 1, node: ({ id }) => started.add(id) && { id } });
  t.is(report.violation?.kind, "no progress");
  t.regex(report.violation!.message, /^members\.(add|remove) of n\d has not succeeded: Error: refused/);
  t.false(started.has("n5"));
  const { plan } = await report.shrink({ runsMax: 40 });
  t.is(plan.steps.length, 1);
});

test("members: nodes must leave room for an addition", async (t) => {
  await t.throwsAsync(simulate({ ...cluster(), nodes: 3 }), { message: /members\.first is 3/ });
});
