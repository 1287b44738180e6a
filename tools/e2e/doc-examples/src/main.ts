// Runs the examples of Markdown pages, or with `--types` compiles them.
//
//   node tools/e2e/doc-examples/src/main.ts [--source] [--types] [--parallel N] [PATH...]
import { parseArgs } from "node:util";
import { blocksOf, pagesIn } from "./blocks.ts";
import { typeErrorsOf } from "./compile.ts";
import { faultsOf, programsOf } from "./programs.ts";
import { runProgram } from "./run.ts";

const { values, positionals } = parseArgs({
  options: {
    source: { type: "boolean", default: false },
    types: { type: "boolean", default: false },
    parallel: { type: "string", default: "1" },
  },
  allowPositionals: true,
});

const pages = pagesIn(positionals.length > 0 ? positionals : undefined);
const faults = pages.flatMap((page) => faultsOf(blocksOf(page), page));
for (const fault of faults) console.error(`examples: ${fault}`);

if (values.types) {
  const errors = await typeErrorsOf(pages.map((page) => ({ page, blocks: blocksOf(page) })));
  console.log([...errors, `examples: ${errors.length} type errors`].join("\n"));
  process.exit(errors.length + faults.length > 0 ? 1 : 0);
}

const programs = pages.flatMap((page) => programsOf(blocksOf(page)).map((program) => ({ page, program })));
let failed = 0;
const waiting = programs.values();
async function work(): Promise<void> {
  for (const { page, program } of waiting)
    await runProgram(program, values).catch((error: Error) => {
      console.error(`examples: ${page}:${program.line}: ${error.message}`);
      failed++;
    });
}
await Promise.all(Array.from({ length: Number(values.parallel) }, work));

console.log(`examples: ${programs.length - failed} of ${programs.length} programs ran`);
process.exitCode = failed + faults.length > 0 ? 1 : 0;
