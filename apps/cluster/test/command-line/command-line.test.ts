import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { readdir, writeFile } from "node:fs/promises";
import { createServer as createSocketServer } from "node:net";
import { devNull } from "node:os";
import { join } from "node:path";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder, until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createServer } from "../../src/http/server.ts";
import { freePorts } from "../../src/lab/supervisor/ports.ts";
import { main } from "../../src/main.ts";
import { LocalStore } from "../support/local-store.ts";

const file = join(import.meta.dirname, "../../src/main.ts");

interface Run {
  readonly child: ChildProcess;
  readonly ended: Promise<{ readonly code: number | null; readonly out: string; readonly err: string }>;
  /** Resolves with the output so far once it has the text. */
  saw(text: string): Promise<string>;
}

function coterie(t: ExecutionContext, ...args: string[]): Run {
  return coterieIn({}, t, ...args);
}

function coterieIn(env: NodeJS.ProcessEnv, t: ExecutionContext, ...args: string[]): Run {
  const child = spawn(process.execPath, ["--conditions=@coterie/source", file, ...args], {
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.teardown(() => child.kill("SIGKILL"));
  let out = "";
  let err = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    out += chunk;
  });
  child.stderr.setEncoding("utf8").on("data", (chunk: string) => {
    err += chunk;
  });
  const ended = new Promise<Awaited<Run["ended"]>>((resolve) =>
    child.once("close", (code) => resolve({ code, out, err })),
  );
  const saw = async (text: string): Promise<string> => {
    while (!out.includes(text)) {
      const over = await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, 20, undefined))]);
      if (over && !out.includes(text)) throw new Error(`ended without ${text}:\n${out}${err}`);
    }
    return out;
  };
  return { child, ended, saw };
}

/** Runs a command in this process, because each new process takes a second. Only one at a time. */
async function inside(...args: string[]): Promise<Awaited<Run["ended"]>> {
  const { exit, stdout, stderr } = process;
  const writes = [stdout.write, stderr.write] as const;
  const printed = ["", ""];
  let ended: number | undefined;
  const record = (i: 0 | 1) => (text: string | Uint8Array) => {
    // What follows an exit is only printed here.
    if (ended === undefined) printed[i] += Buffer.from(text).toString();
    return true;
  };
  [stdout.write, stderr.write] = [record(0), record(1)];
  process.exit = (code) => {
    ended ??= Number(code ?? process.exitCode ?? 0);
    throw new Error("exited");
  };
  try {
    await main(args);
    return { code: ended ?? Number(process.exitCode ?? 0), out: printed[0]!, err: printed[1]! };
  } finally {
    [stdout.write, stderr.write] = writes;
    process.exit = exit;
    process.exitCode = 0;
  }
}

/** Whether a process has ended, but is still listed. In a container without an init process, an orphan stays like this. */
const isZombie = (pid: number): boolean =>
  process.platform === "linux" && /^State:\tZ/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));

async function untilGone(pids: readonly number[]): Promise<void> {
  const lives = (pid: number): boolean => {
    try {
      return process.kill(pid, 0) && !isZombie(pid);
    } catch {
      return false;
    }
  };
  await until(() => !pids.some(lives));
}

/** The process ids and addresses in the table that `start` prints. */
function nodesIn(out: string): { readonly pids: number[]; readonly urls: string[] } {
  const rows = [...out.matchAll(/n\d\s.*?(\d+)\s.*?(http:\/\/[\d.:]+)/g)];
  return { pids: rows.map((row) => Number(row[1])), urls: rows.map((row) => row[2]!) };
}

// Windows has no signals.
test.serial.skipIf(process.platform === "win32")(
  "start prints addresses, restarts a killed node, and stops all processes on Ctrl-C [slow]",
  async (t) => {
    const run = coterie(t, "start", "--nodes", "2", "--port", "0", "--directory", temporaryFolder(t));
    const { pids, urls } = nodesIn(await run.saw("Ctrl-C stops the cluster."));
    t.is(pids.length, 2);
    t.is(await new StoreClient(urls).put("key", "value"), 1);
    process.kill(pids[0]!, "SIGKILL");
    await run.saw("n1 was ended by SIGKILL");
    const client = new StoreClient([urls[0]!], { timeoutMs: 200_000, repeatWrites: true });
    // On a busy machine, the client may send the value more than once.
    t.true((await client.put("key", "value")) >= 2);
    run.child.kill("SIGINT");
    t.is((await run.ended).code, 0);
    await untilGone(pids);
  },
);

test.serial("the error for a port in use names an option of start [slow]", async (t) => {
  const [port] = await freePorts(1, "127.0.0.1");
  const squatter = createSocketServer().listen(port, "127.0.0.1");
  t.teardown(() => squatter.close());
  const run = coterie(t, "start", "--nodes", "1", "--port", String(port), "--directory", temporaryFolder(t));
  const { code, err } = await run.ended;
  t.is(code, 1);
  t.regex(err, /^coterie: n1 did not start: 127\.0\.0\.1:\d+ is in use by another process: .* --port$/m);
});

test.serial("a node stops when its supervisor is killed [slow]", async (t) => {
  const run = coterie(t, "start", "--nodes", "1", "--port", "0", "--directory", temporaryFolder(t));
  const { pids } = nodesIn(await run.saw("Ctrl-C stops the cluster."));
  run.child.kill("SIGKILL");
  await run.ended;
  await untilGone(pids);
  t.pass();
});

test.serial("--once loads a file, kills the leader half-way and loses nothing", async (t) => {
  const lines = join(temporaryFolder(t), "lines.txt");
  await writeFile(lines, Array.from({ length: 200 }, (_, i) => `line ${i % 50}`).join("\n"));
  const run = coterie(t, "start", "--once", "--input", lines, "--nodes", "3");
  const { code, out, err } = await run.ended;
  t.is(code, 0, out + err);
  t.regex(out, /killed n\d \(pid \d+\), the leader of term \d+/);
  t.regex(out, /written.*acknowledged.*lost.*elections.*ms without a leader/);
  t.regex(out, /200\s+│\s+200\s+│\s+0\s+│/);
});

// Windows has no signals.
test.serial.skipIf(process.platform === "win32")(
  "Ctrl-C interrupts --once, and its folder is removed [slow]",
  async (t) => {
    const scratch = temporaryFolder(t);
    const lines = join(scratch, "lines.txt");
    await writeFile(lines, "line\n".repeat(50_000));
    const args = ["start", "--once", "--input", lines, "--nodes", "3"];
    const run = coterieIn({ TMPDIR: scratch }, t, ...args);
    await run.saw("loading 50000 lines");
    run.child.kill("SIGINT");
    t.is((await run.ended).code, 130);
    t.deepEqual(await readdir(scratch), ["lines.txt"]);
  },
);

const usage: [name: string, args: string[], code: number, message: RegExp][] = [
  ["--once without a file", ["start", "--once"], 2, /--input FILE/],
  [
    "a missing file",
    ["start", "--once", "--input", "/no/such"],
    1,
    /^coterie: \/no\/such does not exist: check/,
  ],
  ["a missing file to load", ["load", "no-such.txt"], 1, /^coterie: no-such\.txt does not exist: check/],
  ["a folder to load", ["load", "/"], 1, /is a folder: give a file/],
  ["keys in a file", ["keygen", "n1", "--keys", file], 1, /main\.ts is a file: give a folder/],
  [
    "a missing folder to recover",
    ["recover", "--directory", "no-such", "--id", "n1"],
    1,
    /no-such does not exist/,
  ],
  [
    "data in a file",
    [
      "node",
      "--id",
      "n1",
      "--cluster",
      "c",
      "--directory",
      file,
      "--http",
      "0",
      "--peers",
      "n1=tcp://127.0.0.1:1",
    ],
    1,
    /^coterie: n1 did not start: .*main\.ts\/host is below a file: give a folder\./m,
  ],
  ["a file without lines", ["start", "--once", "--input", devNull], 1, /has no lines/],
  [
    "--once with too few nodes",
    ["start", "--once", "--input", file, "--nodes", "2"],
    1,
    /needs at least 3, not 2/,
  ],
  ["too many nodes", ["start", "--nodes", "10"], 1, /from 1 to 9/],
  ["an unknown command", ["raise"], 1, /unknown command/],
  ["an invalid address", ["get", "a", "--nodes", "ftp://x"], 1, /http:\/\/HOST:PORT/],
  [
    "a node without its own address",
    [
      "node",
      "--id",
      "n1",
      "--cluster",
      "c",
      "--directory",
      "/no",
      "--http",
      "1",
      "--peers",
      "n2=tcp://127.0.0.1:1",
    ],
    1,
    /n1 did not start: --peers has no address for this node/,
  ],
];

for (const [name, args, code, message] of usage)
  test.serial(`bad usage: ${name}`, async (t) => {
    const ended = await inside(...args);
    t.is(ended.code, code);
    t.regex(ended.err, message);
    t.false(ended.err.trim().includes("\n    at "), "no stack");
  });

test.serial("a closed output pipe ends the command without an error [slow]", async (t) => {
  const server = createServer(new LocalStore(), { cluster: "test" });
  t.teardown(() => server.close());
  const url = await server.listen({ host: "127.0.0.1", port: 0 });
  await new StoreClient([url], { timeoutMs: 60_000 }).put("large", Buffer.alloc(1024 * 1024, "x"));
  const run = coterie(t, "get", "large", "--nodes", url);
  run.child.stdout!.destroy();
  const { code, err } = await run.ended;
  t.deepEqual([code, err], [0, ""]);
});

test.serial("put, get, delete, status and load against a node [slow]", async (t) => {
  const server = createServer(new LocalStore(), { cluster: "test" });
  t.teardown(() => server.close());
  const nodes = ["--nodes", await server.listen({ host: "127.0.0.1", port: 0 })];
  const run = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await inside(...args, ...nodes);
    return code === 0 ? out : `${code} ${err}`;
  };
  t.is(await run("put", "key", "value"), "revision 1\n");
  t.is(await run("get", "key"), "value");
  t.is(await run("put", "key", "new", "--if-match", "1"), "revision 2\n");
  t.regex(await run("put", "key", "newer", "--if-match", "1"), /^1 coterie: The key is at revision 2/);
  t.is(await run("delete", "key"), "removed\n");
  t.regex(await run("get", "key"), /^1 coterie: there is no key key/);
  t.regex(await run("status"), /n1.*leader/);
  t.like(JSON.parse(await run("status", "--json")), [{ http: nodes[1], id: "n1", role: "leader" }]);
  t.is(await run("txn", "--put", "a=1", "--put", "b==2", "--if", "a=0"), "a: revision 4\nb: revision 4\n");
  t.regex(
    await run("txn", "--if", "a=7", "--delete", "b"),
    /^1 coterie: a is at revision 4: nothing was changed/,
  );
  t.is(await run("get", "b"), "=2");
  t.is(await run("list"), "a\nb\n");
  t.is(await run("get", "b", "--json"), '{"key":"b","revision":4,"value":"=2"}\n');
  const measured = JSON.parse(await run("bench", "--clients", "2", "--seconds", "1", "--json"));
  t.deepEqual(
    measured.map(({ what, failed }: { what: string; failed: number }) => [what, failed]),
    [
      ["writes", 0],
      ["reads", 0],
    ],
  );
  const lines = join(temporaryFolder(t), "lines.txt");
  await writeFile(lines, "a\nb\nc\n");
  t.regex(await run("load", lines), /acknowledged/);
  t.is(await run("get", "lines.txt:2"), "b");
});
