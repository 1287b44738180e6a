import type { Tree } from "@nx/devkit";
import { createTreeWithEmptyWorkspace } from "@nx/devkit/testing";
import test from "ava";
import { groups } from "../../launch/projects.mjs";
import packageGenerator from "../src/package/generator.ts";
import schema from "../src/package/schema.json" with { type: "json" };

const dependents = ["packages/coterie", "tools/e2e/doc-examples"];

function emptyWorkspace(): Tree {
  const tree = createTreeWithEmptyWorkspace();
  tree.write(
    "tsconfig.json",
    JSON.stringify({ files: [], references: [{ path: "./packages/protocols/raft" }] }),
  );
  for (const folder of dependents)
    tree.write(
      `${folder}/package.json`,
      JSON.stringify({ dependencies: { "@coterie/raft": "workspace:^" } }),
    );
  return tree;
}

test("the package has the common structure and its own names", async (t) => {
  const tree = emptyWorkspace();
  await packageGenerator(tree, { name: "two-phase", description: 'Says "yes" or "no"' });
  const root = "packages/protocols/two-phase";
  for (const file of [
    "README.md",
    "INTERNALS.md",
    "package.json",
    "tsconfig.json",
    "tsconfig.lib.json",
    "tsconfig.test.json",
    "buf.yaml",
    "buf.gen.yaml",
    "proto/two-phase.proto",
    "src/index.ts",
    "src/options.ts",
    "src/errors.ts",
    "src/core/two-phase-core.ts",
    "src/node/two-phase-node.ts",
    "test/two-phase-core.test.ts",
    "test/two-phase-node.simulation.test.ts",
    "bench/two-phase.bench.ts",
    "simulation/two-phase.suite.ts",
  ])
    t.true(tree.exists(`${root}/${file}`), file);
  const manifest = JSON.parse(tree.read(`${root}/package.json`, "utf8")!);
  t.is(manifest.name, "@coterie/two-phase");
  t.is(manifest.description, 'Says "yes" or "no"');
  t.regex(tree.read(`${root}/src/index.ts`, "utf8")!, /createTwoPhase, type TwoPhase \}/);
  t.regex(tree.read(`${root}/src/errors.ts`, "utf8")!, /TWO_PHASE_NOT_EVERYWHERE/);
  for (const change of tree.listChanges()) t.notRegex(String(change.content), /<%|__/, change.path);
});

test("the package goes into the chosen group, whose README lists it", async (t) => {
  const tree = emptyWorkspace();
  tree.write("packages/services/README.md", "- [queue](queue): queues\n");
  await packageGenerator(tree, { name: "mail", group: "services", description: "sends mail" });
  t.true(tree.exists("packages/services/mail/package.json"));
  t.is(
    tree.read("packages/services/README.md", "utf8"),
    "- [queue](queue): queues\n- [mail](mail): sends mail\n",
  );
});

test("the prompt offers all groups", (t) => t.deepEqual(schema.properties.group.enum, groups));

test("the root tsconfig.json refers to it, in alphabetical order", async (t) => {
  const tree = emptyWorkspace();
  await packageGenerator(tree, { name: "paxos" });
  const { references } = JSON.parse(tree.read("tsconfig.json", "utf8")!);
  t.deepEqual(references, [{ path: "./packages/protocols/paxos" }, { path: "./packages/protocols/raft" }]);
});

test("the package coterie and the example runner depend on it", async (t) => {
  const tree = emptyWorkspace();
  await packageGenerator(tree, { name: "paxos" });
  for (const folder of dependents) {
    const { dependencies } = JSON.parse(tree.read(`${folder}/package.json`, "utf8")!);
    t.deepEqual(Object.keys(dependencies), ["@coterie/paxos", "@coterie/raft"], folder);
  }
});

test("an invalid or existing name is rejected, and nothing is written", async (t) => {
  const tree = emptyWorkspace();
  for (const name of ["Raft", "raft_2", "-raft", "raft-", "", "../raft", "@coterie/raft"])
    await t.throwsAsync(packageGenerator(tree, { name }), { message: /not a valid package name/ });
  tree.write("packages/protocols/raft/package.json", "{}");
  await t.throwsAsync(packageGenerator(tree, { name: "raft" }), { message: /exists already/ });
  for (const name of ["raft", "protocols", "coterie"])
    await t.throwsAsync(packageGenerator(tree, { name, group: "services" }), { message: /exists already/ });
  await t.throwsAsync(packageGenerator(tree, { name: "new", group: "other" }), {
    message: /no group "other"/,
  });
  t.false(tree.listChanges().some(({ path }) => path.endsWith(".md")));
});
