// Handlers in real worker threads, on a node and in a client.

import { deepStrictEqual } from "node:assert";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";
import { createConcurrencyLimit, defineTask, openCluster } from "../../src/index.ts";
import handle from "../programs/task-thread-handler.ts";

const url = new URL("../programs/task-thread-handler.ts", import.meta.url);
const directory = mkdtempSync(join(tmpdir(), "task-threads-"));
const handles = {};
const threads = new Set();
process.on("worker", (thread) => {
  // These stay while the node has open files.
  if (thread.threadName === "coterie disk") return;
  threads.add(thread.once("exit", () => threads.delete(thread)));
});
const allExited = () => Promise.all([...threads].map((thread) => once(thread, "exit")));

test.before(async () => {
  for (const role of ["node", "client"]) handles[role] = await openCluster({ directory, log: () => {} });
});
test.after.always(async () => {
  for (const role of ["client", "node"]) await handles[role].close();
  rmSync(directory, { recursive: true });
});

for (const role of ["node", "client"]) {
  const setUp = async (name, settings, options) => {
    const tasks = await handles[role].tasks();
    const task = defineTask(`${name} ${role}`, { backoffMs: 0, ...settings });
    const errors = [];
    const worker = await tasks.work(task, url, { onError: (error) => errors.push(error), ...options });
    return { tasks, task, errors, [Symbol.asyncDispose]: () => worker.close({ timeoutMs: 0 }) };
  };

  test.serial(`progress, chunks, postponing and errors pass through a thread: ${role} [slow]`, async (t) => {
    await using own = await setUp("reports", { attemptsMax: 1 }, { concurrency: 2 });
    const { tasks, task, errors } = own;
    const id = await tasks.add(task, "report");
    t.deepEqual(
      (await Array.fromAsync(tasks.stream(id))).map(({ value }) => value),
      ["a", "b"],
    );
    t.like(await tasks.get(id), { status: "completed", progress: 100_000 });
    t.like(await tasks.run(task, "postpone"), { attempt: 2 });
    const { cause } = await t.throwsAsync(tasks.run(task, "throw"), { code: "TASK_FAILED" });
    t.regex(cause.stack, /^RangeError: Too wide\n.*task-thread-handler\.ts/);
    t.like(errors, [{ code: "WIDE", status: 413, cause: { message: "Inner" } }]);
    const outputs = await Promise.all(Array.from({ length: 20 }, () => tasks.run(task, null)));
    const used = new Set(outputs.map(({ threadId }) => threadId));
    t.true(used.size <= 2 && !used.has(0));
    await t.throwsAsync(tasks.result(await tasks.add(task, "large")), { message: /smaller chunks/ });
  });

  test.serial(`a thread has the same rules for values as a function: ${role}`, async (t) => {
    await using own = await setUp("values", { attemptsMax: 1 });
    const { tasks, task } = own;
    const file = Buffer.from("hi");
    const others = [
      new Map([[1n, new Set([file])]]),
      Uint8Array.of(1),
      new Date(5),
      -0,
      JSON.parse('{"__proto__":1}'),
    ];
    const input = { file, others, record: Object.create(null) };
    const id = await tasks.add(task, input);
    t.deepEqual((await Array.fromAsync(tasks.stream(id)))[0].value, file);
    deepStrictEqual(await tasks.result(id), { input, base64: "aGk=" });
    await using _ = await tasks.work(`direct ${role}`, handle);
    for (const kind of ["class", "function", "url"]) {
      const reasonOf = async (name) =>
        /The value at.*stored/.exec((await t.throwsAsync(tasks.run(name, kind))).message)[0];
      t.is(await reasonOf(task), await reasonOf(`direct ${role}`));
    }
  });

  test.serial(
    `a thread's signal ends its child process at a cancellation and at close: ${role} [slow]`,
    async (t) => {
      const pids = [];
      {
        const concurrencyLimit = createConcurrencyLimit(1);
        const { promise: completed, resolve: onCompleted } = Promise.withResolvers();
        await using own = await setUp("children", {}, { concurrencyLimit, onCompleted });
        const { tasks, task } = own;
        const begin = (input) =>
          new Promise((onProgress) => tasks.run(task, input, { onProgress }).catch(() => {}));
        pids.push(await begin("child"));
        const [{ id }] = (await tasks.search({ name: task.name, status: "running" })).tasks;
        await tasks.cancel(id, { running: true });
        pids.push(await begin("child"));
        concurrencyLimit.concurrency = 2;
        await tasks.run(task, null);
        t.like(await completed, { input: null });
        if (role === "node") {
          await t.throwsAsync(tasks.result(await tasks.add(task, "declined")));
          t.like(own.errors, [{ name: "Declined" }]);
          t.is(own.errors.length, 1);
          await begin("deaf");
        }
      }
      await allExited();
      for (const pid of pids) t.throws(() => process.kill(pid, 0), { code: "ESRCH" });
    },
  );

  test.serial(`a thread that crashes fails only its attempt: ${role}`, async (t) => {
    await using own = await setUp("crashes");
    for (const input of ["exit", "stray"]) t.like(await own.tasks.run(own.task, input), { attempt: 2 });
    t.regex(own.errors.join(), /exited with code 3.*stray/);
  });

  test.serial(
    `a thread that computes is ended by a cancellation, its time limit and close: ${role} [slow]`,
    async (t) => {
      {
        await using own = await setUp("spins", { attemptsMax: 1 });
        const { tasks, task } = own;
        const spin = () =>
          new Promise((onProgress) => tasks.run(task, "spin", { onProgress }).catch(() => {}));
        await spin();
        const [{ id }] = (await tasks.search({ name: task.name, status: "running" })).tasks;
        t.true(await tasks.cancel(id, { running: true }));
        // The worker runs one task at a time, so the next one starts only if the thread has ended.
        await tasks.run(task, null);
        await tasks.configure(task, { holdMsMax: 200 });
        await t.throwsAsync(tasks.result(await tasks.add(task, "spin")), { message: /held for too long/ });
        await tasks.configure(task, { holdMsMax: Number.POSITIVE_INFINITY });
        await spin();
        t.true(threads.size > 0);
      }
      await allExited();
    },
  );
}

test.serial("a client with a URL runs a handler in a thread", async (t) => {
  await using server = createServer().on("upgrade", (...upgrade) => handles.node.upgrade(...upgrade));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { token } = await handles.node.tokens.create({ scopes: ["all"] });
  await using client = await openCluster({ url: `http://127.0.0.1:${server.address().port}`, token });
  const tasks = await client.tasks();
  await tasks.work("remote", url);
  t.not((await tasks.run("remote", null)).threadId, 0);
});

test.serial("work explains a module that cannot be loaded, and leaves no thread", async (t) => {
  const tasks = await handles.node.tasks();
  const code = (text) => new URL(`data:text/javascript,${text}`);
  for (const [handler, message, options] of [
    [new URL("./missing.js", import.meta.url), /cannot load the handler of broken .*Cannot find module/],
    [code("export const handle = () => {}"), /default export is not a function/],
    [code("throw new Error('No licence')"), /No licence/],
    [code("for (;;);"), /not loaded within 100 ms/, { startTimeoutMs: 100 }],
    ["./handler.js", /pass new URL/],
  ])
    await t.throwsAsync(tasks.work("broken", handler, options), { name: "OptionError", message });
  await allExited();
});

test.serial("a worker that returns after a reload follows the changes of its limit", async (t) => {
  const concurrencyLimit = createConcurrencyLimit(1);
  const tasks = await handles.node.tasks();
  const both = Promise.withResolvers();
  let running = 0;
  await using _ = await tasks.work("edited", () => (++running === 2 ? both.resolve() : both.promise), {
    concurrencyLimit,
  });
  {
    await using reloaded = await openCluster({ directory, log: () => {} });
    await (await reloaded.tasks()).work("edited", () => "new", { concurrencyLimit });
    t.is(await tasks.run("edited", null), "new");
    concurrencyLimit.concurrency = 2;
  }
  await Promise.all([tasks.run("edited", null), tasks.run("edited", null)]);
  t.is(running, 2);
});

test.serial("threads load the application's code with the loader from --import [slow]", async (t) => {
  const urlOf = (code) => `data:text/javascript,${encodeURIComponent(code)}`;
  const loader = `import { registerHooks } from "node:module";
    const aliases = { "app:handler": "${urlOf("export default () => 7")}", "app:node": "${import.meta.resolve("@coterie/cluster/thread")}" };
    registerHooks({ resolve: (name, context, next) => next(aliases[name] ?? name, context) });`;
  const program = `import { openCluster } from "${new URL("../../src/index.ts", import.meta.url)}";
    await using cluster = await openCluster({ inMemory: true, thread: new URL("app:node") });
    const tasks = await cluster.tasks();
    await tasks.work("job", new URL("app:handler"));
    console.log(String(await tasks.run("job", null)));`;
  const flags = [...process.execArgv, "--import", urlOf(loader), "--input-type=module", "-e", program];
  t.is((await promisify(execFile)(process.execPath, flags)).stdout, "7\n");
});

test.serial("the error of a thread names --import if such a module may have stopped it [slow]", async (t) => {
  const urlOf = (code) => `data:text/javascript,${encodeURIComponent(code)}`;
  const preload = `const { FAULT } = process.env;
    const fail = () => { throw new Error("taken"); };
    if (FAULT === "throw") fail();
    if (FAULT === "exit") process.exit(1);
    if (FAULT === "late") process.on("job", () => setTimeout(fail));`;
  const handler = `if (process.env.FAULT === "module") throw new Error("own");
    export default () => new Promise(() => process.emit("job") || setTimeout(() => { throw new Error("own"); }));`;
  const program = `import { openCluster } from "${new URL("../../src/index.ts", import.meta.url)}";
    await using cluster = await openCluster({ inMemory: true });
    const tasks = await cluster.tasks();
    for (const name of ["throw", "exit", "late", "module", "handler"]) {
      process.env.FAULT = name;
      await tasks.work(name, new URL("${urlOf(handler)}"))
        .then(() => tasks.run(name, null, { attemptsMax: 1 }))
        .catch(({ message }) => /--import.*isMainThread/.test(message) && console.log(name));
    }`;
  const flags = [...process.execArgv, "--import", urlOf(preload), "--input-type=module", "-e", program];
  t.is((await promisify(execFile)(process.execPath, flags)).stdout, "throw\nexit\nlate\n");
});
