import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, readlink, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { divertWarnings } from "@coterie/options";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { launch } from "../src/run/launch.ts";

const main = resolve(import.meta.dirname, "../src/run/main.ts");
const words = resolve(import.meta.dirname, "../examples/words.ts");

async function mpirun(...args: string[]): Promise<{ code: number; out: string; errors: string }> {
  const execArgv = ["--conditions=@coterie/source", "--disable-warning=ExperimentalWarning"];
  const child = spawn(process.execPath, [...execArgv, main, ...args]);
  const [out, errors, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close") as Promise<[number]>,
  ]);
  return { code, out, errors };
}

test("processes count the words of a folder together [slow]", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "coterie-words-"));
  try {
    for (let i = 0; i < 7; i++)
      await writeFile(join(folder, `${i}.txt`), `Der Wald, der Wald ${"so ".repeat(i)}`);
    const { code, out, errors } = await mpirun("-n", "2", words, folder);
    t.is(errors, "");
    t.is(code, 0);
    t.is(out, "21 so\n14 der\n14 wald\n");
  } finally {
    await rm(folder, { recursive: true });
  }
});

test("when one process fails, the other one is killed, and its exit code is returned [slow]", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "coterie-fails-"));
  try {
    const file = join(folder, "fails.cjs");
    const program = `if (process.env.COTERIE_MPI_RANK === "1") process.exit(Number(process.argv[3]));
      setInterval(() => {}, 1000);`;
    await writeFile(file, program);
    const { code, errors } = await mpirun("-n", "2", file, "-n", "7");
    t.is(code, 7);
    t.regex(errors, /rank 1 has ended with exit code 7/);
  } finally {
    await rm(folder, { recursive: true });
  }
});

/** Runs the body of a program that has imported `world`, and `until(name)`, which blocks until `signal(name)` is called. */
async function runProgram(size: number, body: string): ReturnType<typeof mpirun> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-program-"));
  try {
    const file = join(folder, "program.mjs");
    await writeFile(
      file,
      `import { existsSync, writeFileSync } from "node:fs";
      import { libraryVersion, world } from ${JSON.stringify(import.meta.resolve("../src/index.ts"))};
      const signal = (name) => writeFileSync(new URL(name, import.meta.url), "");
      const until = (name) => {
        while (!existsSync(new URL(name, import.meta.url))) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
      };
      ${body}`,
    );
    return await mpirun("-n", `${size}`, file);
  } finally {
    await rm(folder, { recursive: true });
  }
}

test("completed sends arrive although their senders end while the receiver computes [slow]", async (t) => {
  const result = await runProgram(
    3,
    `await using comm = await world();
    // More than the shared memory and the socket hold.
    const lengths = [...Array(600).fill(1_000), ...Array(30).fill(65_536), 0, 5];
    if (comm.rank > 0) {
      process.on("exit", () => signal("ended" + comm.rank));
      comm.bsend(new Uint8Array(3 << 20).fill(7), 0, 1);
      for (const [i, length] of lengths.entries()) await comm.send(new Uint8Array(length).fill(i), 0);
      if (comm.rank === 2) process.exit(0);
    } else {
      until("ended1");
      until("ended2");
      for (const source of [1, 2]) {
        const has = async (tag, length, byte) => Buffer.alloc(length, byte).equals((await comm.recv({ source, tag })).data);
        let right = Number(await has(1, 3 << 20, 7));
        for (const [i, length] of lengths.entries()) right += await has(0, length, i);
        console.log(right, await comm.recv({ source }).catch((error) => error.code));
      }
    }`,
  );
  t.deepEqual(result, { code: 0, errors: "", out: "633 MPI_DEADLOCK\n".repeat(2) });
});

test("a process that ends before it calls world is not waited for [slow]", async (t) => {
  const { out } = await runProgram(
    2,
    `if (process.env.COTERIE_MPI_RANK === "1") process.exit(0);
    await using comm = await world();
    console.log(libraryVersion(), await comm.barrier().catch((error) => error.message));`,
  );
  t.regex(out, /^@coterie\/mpi \d.*which has ended/);
});

test("invalid arguments print the usage", async (t) => {
  const { code, errors } = await mpirun("-n", "many", words);
  t.is(code, 2);
  t.regex(errors, /-n with 1 to 1024 processes/);
});

test.skipIf(process.platform === "win32")(
  "an abort ends all processes, also one that ignores SIGTERM, and their folder is removed",
  async (t) => {
    const folder = temporaryFolder(t);
    const [file, note] = [join(folder, "program.cjs"), join(folder, "ready")];
    await writeFile(
      file,
      `setInterval(() => {}, 1000);
    if (process.env.COTERIE_MPI_RANK === "1") {
      process.on("SIGTERM", () => {});
      require("node:fs").symlinkSync(process.env.COTERIE_MPI_PATH, process.argv[2]);
    }`,
    );
    const controller = new AbortController();
    const code = launch({ size: 2, file, args: [note] }, controller.signal, () =>
      t.fail("an abort is no failure"),
    );
    while (!(await readlink(note).catch(() => ""))) await sleep(20);
    controller.abort();
    t.deepEqual([await code, existsSync(dirname(await readlink(note)))], [143, false]);
  },
);

test("the rejection of an async onFailure becomes a warning", async (t) => {
  const warnings: string[] = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  const file = join(temporaryFolder(t), "program.cjs");
  await writeFile(file, "process.exit(3)");
  t.is(await launch({ size: 1, file, args: [] }, undefined, () => Promise.reject(new Error("no log"))), 3);
  t.regex(warnings.join(), /onFailure threw.*no log/);
});

test.skipIf(process.platform === "win32")(
  "processes that compute end when their launcher is killed, also one that ignores SIGTERM [slow]",
  async (t) => {
    // The result arrives once all processes have closed their output.
    const { out } = await runProgram(
      2,
      `const comm = await world();
      if (comm.rank === 1) process.on("SIGTERM", () => {});
      await comm.barrier();
      if (comm.rank === 0) process.kill(process.ppid, "SIGKILL");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000);
      console.log("survived");
      process.exit();`,
    );
    t.is(out, "");
  },
);
