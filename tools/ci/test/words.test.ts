import test from "ava";
import { findForeignPackages, findOlderNames, findWords } from "../words.ts";

test("words are found in any case, in names, and with their line", (t) => {
  // In two parts, because the check reads this file, too.
  const [word, name] = ["no" + "body", "No" + "body"];
  const text = `one\nif ${word} asks,\n${name} answers; is${name}Here, ${word.toUpperCase()}_IS_HERE`;
  t.deepEqual(
    findWords(text).map(({ line }) => line),
    [2, 3, 3, 3],
  );
});

test("the manual may have the older names only in their table", (t) => {
  const older = [
    "`resultOf`",
    "{ retries: 3 }",
    'run.step("a", ({ key }) => 1)',
    "job?.state",
    "`Tasks`",
    "Each task",
  ];
  const current = ["It retries a job", "const tasks = run.task(mail)", "`TasksHandle`", "queues.inspect(1)"];
  const page = ["## Older names", ...older, "## Next", ...current, ...older];
  t.deepEqual(
    findOlderNames(page.join("\n")).map(({ line }) => page[line - 1]),
    older,
  );
});

test("longer words that contain one are allowed", (t) => {
  t.deepEqual(findWords("broadcast on the roadmap, abroad"), []);
});

test("finds commands that would fetch a package with the name of one of our programs", (t) => {
  for (const runner of ["npx", "npx --yes", "pnpm dlx", "bunx", "npm exec --"]) {
    t.is(findForeignPackages(`${runner} coterie-server status`).length, 1);
    t.deepEqual(findForeignPackages(`${runner} @coterie/server status; ${runner} coterie status`), []);
  }
});
