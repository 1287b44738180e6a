import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import test from "ava";
import { packagePath, root } from "../../launch/projects.mjs";
import { commandStart } from "../command.ts";

const { checkNode } = await import(join(packagePath("node-kit"), "src/node-version.ts"));

function outputOf(versions) {
  const output = [];
  const note = (line) => output.push(line);
  runInNewContext(commandStart(""), { process: { versions, exit: note }, console: { error: note } });
  return output;
}

test("the commands and the library refuse the versions that engines excludes, with the same sentence", (t) => {
  t.is(JSON.parse(readFileSync(join(root, "package.json"), "utf8")).engines.node, ">=26");
  for (const node of ["8.17.0", "20.20.2", "24.21.0", "25.9.0"])
    t.deepEqual(outputOf({ node }), [t.throws(() => checkNode({ node })).message, 1]);
  const others = [
    { node: "22.6.0", bun: "1.5.0" },
    { node: "20.11.1", deno: "2.9.6" },
  ];
  for (const versions of [...["26.0.0", "100.0.0"].map((node) => ({ node })), ...others]) {
    t.notThrows(() => checkNode(versions));
    t.deepEqual(outputOf(versions), []);
  }
});
