import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { publishedPackages } from "../../../release/packages.ts";
import { firstExample } from "../../../release/readme.ts";
import { type Block, blocksOf, pagesIn, root } from "../src/blocks.ts";
import { chainsOf, programsOf } from "../src/programs.ts";
import { runProgram } from "../src/run.ts";

const packedReadmes: string[] = (await publishedPackages(root)).map(({ folder }) =>
  join(folder, "README.md"),
);

/** Leaves out the example that `release:check` runs on this Node.js, unless a later block or a fixture adds checks to it. */
function blocksToRun(page: string): Block[] {
  const blocks = blocksOf(page);
  const path = join(root, page);
  const packed = packedReadmes.includes(path) ? firstExample(readFileSync(path, "utf8")) : undefined;
  if (packed === undefined || packed.fixture !== undefined) return blocks;
  const chain = chainsOf(blocks).find(([first]) => first!.code === packed.code);
  return chain?.length === 1 ? blocks.filter((block) => block !== chain[0]) : blocks;
}

const pages = pagesIn().map((page) => ({ page, blocks: blocksToRun(page) }));

// Many examples mostly wait, so three run at a time. They import the built packages, as users do.
const lanes: Promise<unknown>[] = [Promise.resolve(), Promise.resolve(), Promise.resolve()];
for (const { page, blocks } of pages)
  for (const program of programsOf(blocks))
    test(`the example at ${page}:${program.line} runs as printed`, async (t) => {
      const run = lanes.shift()!.then(() => runProgram(program));
      lanes.push(run.catch(() => {}));
      await t.notThrowsAsync(run);
    });
