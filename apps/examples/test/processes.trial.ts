// The examples that run in several processes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { auditLedger } from "@coterie/ledger";
import { freePortRange } from "@coterie/test-support";
import test from "ava";
import { programOf } from "./programs.ts";

test("cron.ts: one process runs the job, and another one takes over when it is killed", async (t) => {
  const { cwd, args } = await programOf(t, "cron");
  const env = { ...process.env, PORT: String(await freePortRange(3)) };
  const lines: string[] = [];
  const children = new Map(
    ["a", "b", "c"].map((id) => {
      const child = spawn(process.execPath, [...args, id], {
        cwd,
        env,
        stdio: ["ignore", "pipe", "inherit"],
      });
      createInterface(child.stdout).on("line", (line) => lines.push(line));
      return [id, child];
    }),
  );
  t.teardown(async () => {
    for (const child of children.values()) if (child.kill("SIGKILL")) await once(child, "exit");
  });
  const worker = async (other?: string): Promise<string> => {
    for (;;) {
      const id = lines.at(-1)?.[0];
      if (id !== undefined && id !== other) return id;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  const first = await worker();
  children.get(first)!.kill("SIGKILL");
  const second = await worker(first);
  t.is(lines.at(-1), `${second} makes the report`);
});

test("folder.ts: no file is lost when all processes are replaced one by one", async (t) => {
  const { cwd, args } = await programOf(t, "folder");
  const port = await freePortRange(20);
  const env = { ...process.env, PORT: String(port) };
  const children = new Map<number, ReturnType<typeof spawn>>();
  const stop = async (number: number): Promise<void> => {
    const child = children.get(number)!;
    children.delete(number);
    if (child.kill("SIGKILL")) await once(child, "exit");
  };
  t.teardown(() => Promise.all([...children.keys()].map(stop)));
  const ask = (number: number, name: number, init?: RequestInit) =>
    fetch(`http://127.0.0.1:${port + 10 + number}/${name}`, init);
  const start = async (number: number): Promise<void> => {
    const child = spawn(process.execPath, [...args, String(number)], { cwd, env, stdio: "ignore" });
    children.set(number, child);
    while (!(await ask(number, 0).catch(() => undefined))) {
      if (child.exitCode !== null) throw new Error(`process ${number} exited with ${child.exitCode}`);
      await new Promise((r) => setTimeout(r, 100));
    }
  };
  await Promise.all([0, 1, 2].map(start));
  const names = Array.from({ length: 10 }, (_, i) => i);
  for (const name of names) t.true((await ask(0, name, { method: "PUT", body: `file ${name}` })).ok);
  for (const number of [3, 4, 5]) {
    await start(number);
    await stop(number - 3);
    for (const name of names) t.is(await (await ask(number, name)).text(), `file ${name}`);
    // If the next process stopped before gossip has noticed this failure, most replicas would have failed together.
    if (number < 5) await new Promise((resolve) => setTimeout(resolve, 15_000));
  }
});

test("audit.ts: every request is in the log, and has a valid receipt", async (t) => {
  const { cwd, args } = await programOf(t, "audit");
  const port = await freePortRange(1);
  const child = spawn(process.execPath, args, {
    cwd,
    env: { ...process.env, PORT: String(port) },
    stdio: "inherit",
  });
  t.teardown(async () => {
    if (child.kill("SIGKILL")) await once(child, "exit");
  });
  const ask = (path: string) => fetch(`http://127.0.0.1:${port}${path}`, { headers: { "x-user": "ann" } });
  while (!(await ask("/").catch(() => undefined))) {
    if (child.exitCode !== null) throw new Error(`the service exited with ${child.exitCode}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  const response = await ask("/invoices/17");
  t.is(await response.text(), "GET /invoices/17 is number 1\n");
  const receipt = Buffer.from(response.headers.get("x-receipt")!, "base64").toString();
  const { size, findings } = await auditLedger(join(cwd, "data/audit"), { receipts: [receipt] });
  t.deepEqual([size, findings], [2, []]);
});

test("supply-chain.ts: four companies sign the same ledger", async (t) => {
  const { cwd, args } = await programOf(t, "supply-chain");
  const env = { ...process.env, PORT: String(await freePortRange(4)) };
  const child = spawn(process.execPath, args, { cwd, env, stdio: ["ignore", "pipe", "inherit"] });
  // The companies' processes stop after their parent, and close the pipe.
  t.teardown(async () => {
    child.kill("SIGKILL");
    if (!child.stdout.closed) await once(child.stdout.resume(), "close");
  });
  let printed = "";
  const signed = (): RegExpMatchArray[] => [
    ...printed.matchAll(/^(\w+) signs:\n\1.example\/wheat\n4\n(.+)\n/gm),
  ];
  for await (const text of child.stdout.setEncoding("utf8").iterator({ destroyOnReturn: false })) {
    printed += text;
    if (signed().length === 4) break;
  }
  t.is(new Set(signed().map(([, company]) => company)).size, 4);
  t.is(new Set(signed().map(([, , root]) => root)).size, 1);
});
