import test from "ava";
import { blocksOf, pagesIn, parseBlocks } from "../src/blocks.ts";
import { typeErrorsOf } from "../src/compile.ts";

const wrong = `
~~~ts with=objects
import { defineTask } from "@coterie/cluster";
const count = defineTask<number>("count");
~~~
~~~ts continued
await (await cluster.tasks()).add(count, "1");
const same = (value) => value;
~~~
`.replaceAll("~", "`");

test("every TypeScript example compiles in strict mode, and a wrong one does not", async (t) => {
  const pages = pagesIn().map((page) => ({ page, blocks: blocksOf(page) }));
  const errors = await typeErrorsOf([...pages, { page: "wrong.md", blocks: parseBlocks(wrong) }]);
  t.deepEqual(
    errors.map((error) => (error.startsWith("wrong.md") ? error.split(": ")[0] : error)),
    ["wrong.md:7", "wrong.md:8"],
  );
});
