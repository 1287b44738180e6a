import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { blocksOf, pagesIn, parseBlocks, root } from "../src/blocks.ts";
import { typeErrorsOf } from "../src/compile.ts";
import { firstExampleOf, readmes } from "./readmes.ts";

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

type Annotation = readonly [javaScript: string, typeScript: string];

const command: Annotation = ["(state, { add })", "(state, { add }: { add: number })"];
/** What the page about installation tells its readers to write in strict TypeScript. */
const annotations: Readonly<Record<string, readonly Annotation[]>> = {
  commit: [['get("savings")', 'get<number>("savings")']],
  crdt: [["takeUpdate()", "takeUpdate()!"]],
  host: [command],
  raft: [command],
  transport: [["request: jsonCodec()", "request: jsonCodec<{ name: string }>()"]],
  zab: [
    ["lines: []", "lines: [] as string[]"],
    ["(state, line)", "(state, line: string)"],
  ],
};

test("each protocol's first example compiles in strict mode, with the annotations that the manual shows", async (t) => {
  const hints = readFileSync(join(root, "docs/start/installation.md"), "utf8").split("\n");
  const pages = readmes.flatMap((page) => {
    const name = /^packages\/(?:protocols|foundation(?=\/(?:host|transport)\/))\/([^/]+)/.exec(page)?.[1];
    if (name === undefined) return [];
    const example = firstExampleOf(blocksOf(page))!;
    let { code } = example;
    for (const [javaScript, typeScript] of annotations[name] ?? []) {
      t.true(
        hints.some((row) => row.includes(name) && row.includes(typeScript)),
        `${name}: ${typeScript}`,
      );
      code = code.replaceAll(javaScript, typeScript);
    }
    return [{ page, blocks: [{ ...example, language: "ts", code }] }];
  });
  t.true(pages.length > Object.keys(annotations).length);
  t.deepEqual(await typeErrorsOf(pages), []);
});
