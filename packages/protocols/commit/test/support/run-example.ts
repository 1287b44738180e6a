import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

/**
 * Runs the block of a page whose fence has `test=`. Resolves with its first output, since its pools stay open. If the page has
 * several such blocks, each names its file in a comment on its first line.
 */
export async function runExample(
  page: string,
  env: Record<string, string>,
  main = "example.mjs",
): Promise<string> {
  const text = await readFile(join(import.meta.dirname, "../..", page), "utf8");
  // Next to this file, where the packages can be imported.
  const cwd = await mkdtemp(join(import.meta.dirname, "example-"));
  for (const [, code] of text.matchAll(/^```ts test=\S+\r?\n([\s\S]*?)^```/gm))
    await writeFile(join(cwd, /^\/\/ (\S+\.ts)\s/.exec(code!)?.[1] ?? main), code!);
  const child = spawn(process.execPath, ["--conditions=@coterie/source", main], {
    cwd,
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  const [output] = await Promise.race([once(child.stdout, "data"), closed]);
  child.kill("SIGKILL");
  await closed;
  await rm(cwd, { recursive: true, force: true });
  return `${output}`.trim();
}
