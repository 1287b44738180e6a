import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { blocksOf, pagesIn, root } from "../src/blocks.ts";
import { faultsOf } from "../src/programs.ts";

const textOf = (page: string) => readFileSync(join(root, page), "utf8").replaceAll(/ +/g, " ");

test("every example is run by pages.trial.ts or by the test that its fence names", (t) => {
  const pages = pagesIn();
  t.true(pages.includes("README.md"));
  t.deepEqual(
    pages.flatMap((page) => faultsOf(blocksOf(page), page)),
    [],
  );
});

test("the README's figures are rows of the benchmarks", (t) => {
  const section = textOf("README.md").split("## Performance")[1]!.split("\n## ")[0]!;
  const rows = section.split("\n").filter((line) => /^\|.*\d/.test(line));
  t.true(rows.length > 0);
  for (const row of rows) t.true(textOf("docs/benchmarks.md").includes(row), row);
});

test("the files of the guide to composing are those of its app", (t) => {
  const printed = blocksOf("docs/guides/compose.md").filter(({ file }) => file !== undefined);
  const folder = join(root, "apps/dynamo/src");
  t.deepEqual(printed.map(({ file }) => file).sort(), readdirSync(folder).sort());
  for (const { file, code } of printed)
    t.is(code, readFileSync(join(folder, file!), "utf8").replaceAll("\r\n", "\n"), file);
});
