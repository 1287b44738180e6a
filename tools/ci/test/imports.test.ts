import test from "ava";
import { findCycles, findToolImports, importsOf } from "../imports.ts";

const text = `import { a } from "./a.ts";
import type {
  B,
} from "../b.ts";
export * from "./c.ts";
const d = await import("./d.ts");
import "node:fs";
`;

test("relative imports of every form are found with their line", (t) => {
  t.deepEqual(
    [...importsOf("/x/y/z.ts", text)],
    [
      ["/x/y/a.ts", 1],
      ["/x/b.ts", 4],
      ["/x/y/c.ts", 5],
      ["/x/y/d.ts", 6],
    ],
  );
});

test("packages import tools by name, and only their tests import the code for tests", (t) => {
  for (const [file, target, count] of [
    ["packages/protocols/raft/test/a.ts", "../../../../tools/ci/links.ts", 1],
    ["packages/protocols/raft/test/a.ts", "@coterie/test-support", 0],
    ["packages/protocols/raft/src/a.ts", "@coterie/test-support/leaks", 1],
    ["packages/protocols/raft/bench/a.ts", "../../../../tools/launch/projects.mjs", 0],
    ["packages/protocols/zab/test/a.ts", "../../raft/test/support/b.ts", 1],
    ["packages/protocols/raft/bench/a.ts", "../test/support/b.ts", 0],
    ["packages/protocols/zab/test/a.ts", "@coterie/raft/test/b", 0],
    ["packages/protocols/zab/src/a.ts", "@coterie/raft/test/b", 1],
    ["packages/protocols/zab/src/a.ts", "@coterie/raft/testing", 0],
    ["tools/bench/src/a.ts", "../../test-support/src/ports.ts", 1],
  ])
    t.is(findToolImports(file, `import "${target}";`).length, count, `${file}: ${target}`);
});

const graph = (imports: Record<string, readonly string[]>) =>
  new Map(
    Object.entries(imports).map(([file, targets]) => [file, new Map(targets.map((target) => [target, 1]))]),
  );

test("a cycle is reported once, by its shortest form", (t) => {
  t.deepEqual(findCycles(graph({ a: ["b", "c"], b: ["c"], c: ["a", "d"], d: [] })), [
    ["a", "c"],
    ["b", "c", "a"],
  ]);
  t.deepEqual(findCycles(graph({ a: ["a"] })), [["a"]]);
});

test("files that several others import are no cycle", (t) => {
  t.deepEqual(findCycles(graph({ a: ["b", "c"], b: ["c"], c: ["missing"] })), []);
});
