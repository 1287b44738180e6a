import { readFile } from "node:fs/promises";
import test from "ava";

// tools/e2e/doc-examples runs the examples.
test("the README's first example has at most 12 lines", async (t) => {
  const readme = await readFile(new URL("../README.md", import.meta.url), "utf8");
  const example = /^```js\r?\n([\s\S]*?)^```/m.exec(readme)![1]!;
  t.true(example.split("\n").filter((line) => line.trim() !== "").length <= 12);
});
