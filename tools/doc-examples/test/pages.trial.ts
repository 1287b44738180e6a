import test from "ava";
import { blocksOf, pagesIn } from "../src/blocks.ts";
import { programsOf } from "../src/programs.ts";
import { runProgram } from "../src/run.ts";

const pages = pagesIn().map((page) => ({ page, blocks: blocksOf(page) }));

// Many examples mostly wait, so three run at a time. They import the built packages, as users do.
const lanes: Promise<unknown>[] = [Promise.resolve(), Promise.resolve(), Promise.resolve()];
for (const { page, blocks } of pages)
  for (const program of programsOf(blocks))
    test(`the example at ${page}:${program.line} runs as printed`, async (t) => {
      const run = lanes.shift()!.then(() => runProgram(program));
      lanes.push(run.catch(() => {}));
      await t.notThrowsAsync(run);
    });
