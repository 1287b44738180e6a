import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { blocksOf } from "../e2e/doc-examples/src/blocks.ts";
import { plainEnvironment } from "./command.ts";
import { freePort } from "./registry.ts";

const program = "counter.mjs";
const timeoutMs = 120_000;

/** The README's program and the arguments of its processes, with free ports and the imports of the package `coterie`. */
async function readQuickStart(): Promise<{ code: string; commands: string[][] }> {
  const blocks = blocksOf("README.md");
  const code = blocks.find(({ file }) => file === program)?.code;
  const lines = blocks.find((block) => block.code.startsWith(`node ${program} `))?.code;
  if (code === undefined || lines === undefined)
    throw new Error(`README.md must show ${program}, and the commands that start it`);
  const ports = new Map<string, string>();
  for (const written of lines.match(/\d+/g) ?? [])
    while (!ports.has(written)) {
      const free = String(await freePort(0));
      if (![...ports.values()].includes(free)) ports.set(written, free);
    }
  const withFreePorts = (text: string): string => text.replaceAll(/\d+/g, (word) => ports.get(word) ?? word);
  return {
    code: withFreePorts(code).replaceAll('"@coterie/', '"coterie/'),
    commands: withFreePorts(lines)
      .trim()
      .split("\n")
      .map((line) => line.split(" ").slice(1)),
  };
}

/** Runs the README's quick start in a project that has `coterie`, until each process has found the others and has counted. */
export async function runQuickStart(cwd: string, signal: AbortSignal): Promise<void> {
  const { code, commands } = await readQuickStart();
  await writeFile(join(cwd, program), code);
  const members = commands.map((args) => {
    const child = spawn(process.execPath, args, { cwd, env: plainEnvironment() });
    const member = { id: args[1]!, child, closed: once(child, "close"), output: "" };
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (chunk: string) => {
        member.output += chunk;
      });
    return member;
  });
  const isDone = (): boolean =>
    members.every(
      ({ id, output }) =>
        /^count \d+$/m.test(output) &&
        members.every((other) => other.id === id || output.includes(`found ${other.id}\n`)),
    );
  const failure = (what: string): Error =>
    new Error(`${what}:\n${members.map(({ id, output }) => `${id} printed:\n${output}`).join("\n")}`);
  try {
    for (const started = Date.now(); !isDone(); await setTimeout(100, undefined, { signal })) {
      if (members.some(({ child }) => child.exitCode !== null || child.signalCode !== null))
        throw failure("a process of the quick start ended");
      if (Date.now() - started > timeoutMs)
        throw failure("the processes of the quick start did not all find each other and count");
    }
  } finally {
    for (const { child } of members) child.kill("SIGKILL");
    await Promise.all(members.map(({ closed }) => closed));
  }
}
