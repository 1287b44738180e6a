import { existsSync, readFileSync } from "node:fs";
import test from "ava";
import { packageFolders, packagePath } from "../../launch/projects.mjs";
import { testedBugs } from "../src/tested.ts";

// Checks that the tables of planted bugs match the code. Whether the tests find the bugs takes minutes to check:
// `npm run simulate -- PACKAGE --planted`.
for (const name of packageFolders().keys()) {
  const bugs = await testedBugs(name);
  if (bugs.length === 0) continue;
  test(`${name}: the text that each planted bug replaces occurs once, and its test exists`, (t) => {
    t.is(new Set(bugs.map((bug) => bug.name)).size, bugs.length);
    for (const bug of bugs) {
      const source = readFileSync(packagePath(name, bug.file), "utf8");
      t.is(source.split(bug.find).length - 1, 1, `${bug.file}: ${bug.find}`);
      t.not(bug.find, bug.replace);
      t.true(existsSync(packagePath(name, bug.test)), bug.test);
    }
  });
}
