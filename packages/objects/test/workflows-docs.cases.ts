import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import test from "ava";

test("workflows: the programs in the documentation print what their comments say", async (t) => {
  const page = await readFile(new URL("../docs/workflows.md", import.meta.url), "utf8");
  const programs = [...page.matchAll(/^```ts\n([\s\S]*?)^```$/gm)].map(([, code]) => code!);
  t.is(programs.length, 2);
  for (const code of programs) {
    const args = ["--conditions=@coterie/source", "--input-type=module-typescript", "--eval", code];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
    const expected = [...code.matchAll(/console\.log.*; \/\/ (.*)$/gm)].map(([, line]) => `${line}\n`);
    t.is(stdout, expected.join(""));
  }
});
