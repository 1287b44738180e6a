import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { freeAddresses } from "./support/ports.ts";

test("the job of the README is done by one of three processes, and by another after a crash [slow]", async (t) => {
  const readme = await readFile(new URL("../README.md", import.meta.url), "utf8");
  let job = /^```ts test=.*\n([\s\S]*?)^```$/m.exec(readme)![1]!;
  t.true(job.split("\n").filter((line) => line !== "").length <= 12);
  for (const [i, address] of (await freeAddresses(3)).entries())
    job = job.replace(`tcp://127.0.0.1:710${i + 1}`, address);
  // Beside this file, where the packages are found.
  const directory = await mkdtemp(join(import.meta.dirname, "readme-"));
  const children: ChildProcess[] = [];
  t.teardown(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map((child) => child.exitCode ?? child.signalCode ?? once(child, "exit")));
    await rm(directory, { recursive: true, force: true });
  });
  await writeFile(join(directory, "job.ts"), job);
  const said: string[] = [];
  const start = (id: string): void => {
    const args = ["--conditions=@coterie/source", "job.ts", id];
    const child = spawn(process.execPath, args, { cwd: directory, stdio: ["ignore", "pipe", "inherit"] });
    child.stdout.on("data", () => said.push(id));
    children.push(child);
  };
  for (const id of ["a", "b", "c"]) start(id);
  const someone = async (but?: string): Promise<string> => {
    for (;;) {
      const id = said.find((id) => id !== but);
      if (id !== undefined) return id;
      await Promise.race(children.map((child) => once(child.stdout!, "data")));
    }
  };
  const leader = await someone();
  // Another process restarts too, so the majority needs a member that has opened its folder again.
  const restarted = leader === "a" ? "b" : "a";
  const killed = [leader, restarted].map((id) => children["abc".indexOf(id)]!);
  for (const child of killed) child.kill("SIGKILL");
  await Promise.all(killed.map((child) => once(child, "exit")));
  start(restarted);
  t.not(await someone(leader), leader);
});
