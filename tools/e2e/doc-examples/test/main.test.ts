import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { installedPackages } from "../../../release/readme.ts";
import { blocksOf, pagesIn, root } from "../src/blocks.ts";
import { faultsOf, isCode } from "../src/programs.ts";
import { firstExampleOf, readmes } from "./readmes.ts";

const textOf = (page: string) => readFileSync(join(root, page), "utf8").replaceAll(/ +/g, " ");

test("every example is run by pages.trial.ts, by release:check or by the test that its fence names", (t) => {
  const pages = pagesIn();
  t.true(pages.includes("README.md"));
  t.deepEqual(
    pages.flatMap((page) => faultsOf(blocksOf(page), page)),
    [],
  );
});

test("each README begins with JavaScript", (t) => {
  t.true(readmes.includes("packages/protocols/raft/README.md"));
  const faults: string[] = [];
  for (const page of [...readmes, "tools/plugin/src/package/files/README.md__tmpl__"]) {
    const blocks = blocksOf(page).filter(isCode);
    if (firstExampleOf(blocks)?.language !== "js") faults.push(`${page}: write the first example in \`js\``);
  }
  t.deepEqual(faults, []);
});

test("each README installs the packages that its first example imports", (t) => {
  for (const page of readmes) {
    const blocks = blocksOf(page);
    const example = firstExampleOf(blocks)!;
    const installed = blocks
      .flatMap(({ code }) => code.split("\n"))
      .flatMap((line) => installedPackages(line));
    for (const [, name] of example.code.matchAll(/ from "(?!node:)((?:@[\w-]+\/)?[\w.-]+)/g))
      t.true(installed.includes(name!), `${page} installs ${name}`);
  }
});

test("the README's figures are rows of the benchmarks", (t) => {
  const section = textOf("README.md").split("## Performance")[1]!.split("\n## ")[0]!;
  const rows = section.split("\n").filter((line) => /^\|.*\d/.test(line));
  t.true(rows.length > 0);
  const unpadded = (text: string): string => text.replaceAll(/ +/g, " ");
  for (const row of rows) t.true(unpadded(textOf("docs/benchmarks.md")).includes(unpadded(row)), row);
});

test("the files of the guide to composing are those of its app", (t) => {
  const printed = blocksOf("docs/guides/compose.md").filter(({ file }) => file !== undefined);
  const folder = join(root, "apps/dynamo/src");
  t.deepEqual(printed.map(({ file }) => file).sort(), readdirSync(folder).sort());
  for (const { file, code } of printed)
    t.is(code, readFileSync(join(folder, file!), "utf8").replaceAll("\r\n", "\n"), file);
});
