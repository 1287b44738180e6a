// Runs the program and the commands of the README, with free ports and each protocol.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePortRange, until } from "@coterie/test-support";
import { checkouts, env, folder, patienceMs } from "../trial.ts";
import type { Protocol } from "./member.ts";

const factories: Record<Protocol, string> = { raft: "createRaft", paxos: "createPaxos", zab: "createZab" };

/** nx forces colors, in which the counts would not be found. */
const plainEnv = { ...env, FORCE_COLOR: "0" };

export async function quickStart(protocol: Protocol, label: string): Promise<void> {
  const firstPort = await freePortRange(3);
  const readme = readFileSync(join(checkouts.today, "README.md"), "utf8")
    .replace(/\b710([1-3])\b/g, (_, n) => String(firstPort + Number(n) - 1))
    .replaceAll("@coterie/raft", `@coterie/${protocol}`)
    .replaceAll("createRaft", factories[protocol]);
  const cwd = join(folder, label);
  mkdirSync(cwd);
  symlinkSync(join(import.meta.dirname, "../../node_modules"), join(cwd, "node_modules"), "junction");
  writeFileSync(join(cwd, "counter.mjs"), /^```js file=counter\.mjs.*?\n(.*?)^```/ms.exec(readme)![1]!);
  const commands = Array.from(readme.matchAll(/^node (counter\.mjs .*)$/gm), ([, line]) => line!.split(" "));
  assert.equal(commands.length, 3);

  const all = [0, 1, 2];
  const running = new Map<number, ChildProcess>();
  const idOf = (node: number): string => commands[node]![1]!;
  const logOf = (node: number): string => join(cwd, `${idOf(node)}.log`);
  const outputOf = (node: number): string => readFileSync(logOf(node), "utf8");
  const countsOf = (node: number): string[] => outputOf(node).match(/^count \d+$/gm) ?? [];
  const run = (node: number): void => {
    const log = openSync(logOf(node), "a");
    const args = ["--conditions=@coterie/source", ...commands[node]!];
    running.set(node, spawn(process.execPath, args, { cwd, env: plainEnv, stdio: ["ignore", log, log] }));
  };
  const kill = async (some: readonly number[]): Promise<void> => {
    for (const node of some) if (running.get(node)?.kill("SIGKILL")) await once(running.get(node)!, "exit");
  };
  const countOn = async (some: readonly number[]): Promise<void> => {
    // A count that was committed before a kill may be printed after it.
    const wanted = some.map((node) => countsOf(node).length + 2);
    await until(() => some.every((node, i) => countsOf(node).length >= wanted[i]!), patienceMs);
  };
  /** Starts the first two nodes, which must count nothing, and warn that the third is missing. */
  const waitWithoutThird = async (): Promise<void> => {
    for (const node of [0, 1]) run(node);
    const before = [0, 1].map((node) => outputOf(node).length);
    const news = (): string[] => before.map((length, node) => outputOf(node).slice(length));
    const warning = new RegExp(`Warning.*no answer from ${idOf(2)}`);
    await until(() => news().every((text) => warning.test(text)), patienceMs);
    assert.doesNotMatch(news().join(""), /^count/m);
  };

  await using ending = new AsyncDisposableStack();
  ending.defer(() => kill(all));
  await waitWithoutThird();
  run(2);
  await countOn(all);
  for (const node of all) {
    await kill([node]);
    await countOn(all.toSpliced(node, 1));
    run(node);
    await countOn([node]);
  }

  // Two nodes start without their volumes. A renamed folder stays the same folder.
  const folders = [0, 1].map((node) => join(cwd, "data", idOf(node)));
  await kill(all);
  for (const path of folders) renameSync(path, `${path}.away`);
  await waitWithoutThird();
  await kill(all);
  for (const path of folders) {
    rmSync(path, { recursive: true });
    renameSync(`${path}.away`, path);
  }
  for (const node of all) run(node);
  await countOn(all);
  const counts = all.flatMap(countsOf);
  assert.equal(new Set(counts).size, counts.length, "A count was printed twice.");
}
