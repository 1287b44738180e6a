import test from "ava";
import { parseBlocks } from "../src/blocks.ts";
import { faultsOf, programsOf } from "../src/programs.ts";
import { runProgram } from "../src/run.ts";

const page = (...blocks: string[]) =>
  parseBlocks(blocks.map((block) => `\`\`\`${block}\n\`\`\`\n`).join("\ntext\n\n"));

test("a continued block sees the names above it, has its own imports, and can import a file of the page", async (t) => {
  const programs = programsOf(
    page(
      "js file=two.js\nexport default 2;",
      'ts\nimport { basename } from "node:path";\nconst name: string = basename("a/b");',
      "sh\nexit 1",
      'ts continued\nimport { basename, type ParsedPath, sep as s } from "node:path";\nimport two from "./two.js";\nconsole.log([name, two, s.length]); // ["b", 2, 1]',
    ),
  );
  t.is(programs.length, 1);
  t.deepEqual(programs[0]!.output, ['["b", 2, 1]']);
  await t.notThrowsAsync(runProgram(programs[0]!));
});

test("a program fails if it throws, prints something else, or does not end", async (t) => {
  const [throws, prints, hangs] = programsOf(
    page('js\nthrow new Error("broken");', "js\nconsole.log(1 + 1); // 3", "js\nsetInterval(() => {}, 100);"),
  );
  await t.throwsAsync(runProgram(throws!), { message: /broken/ });
  await t.throwsAsync(runProgram(prints!), { message: /did not print 3/ });
  await t.throwsAsync(runProgram(hangs!, { timeoutMs: 500 }), { message: /did not end/ });
});

test("blocks that no test would run are reported", (t) => {
  const blocks = page(
    "typescript\n1",
    "js continued\n1",
    "js file=unused.js\n1",
    "js test=none.ts\n1",
    "js skip\n1",
  );
  t.deepEqual(
    faultsOf(blocks, "page.md").map((fault) => fault.split(":")[1]),
    blocks.map(({ line }) => String(line)),
  );
});
