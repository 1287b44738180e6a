// AVA loads this file before each test file, if COTERIE_TEST_RECORD names a file (`ava.config.js`). It records there how each test
// ends, how long it takes, and whether it uses real processes, sockets or timers. `record.ts` reads the record.
import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { openSync, writeSync } from "node:fs";
import { relative } from "node:path";
import { pathToFileURL } from "node:url";
import { giveWayIfSimulated } from "./priority.ts";
import { watchRealUse } from "./real-use.ts";
import type { Entry } from "./record.ts";

// AVA has no public way to run a test in an asynchronous context. `test/runner.test.ts` fails if these internals change.
const worker = pathToFileURL(process.argv[1]!);
const { prototype: runner } = (await import(new URL("../runner.js", worker).href)).default;
const file = relative(".", (await import(new URL("options.js", worker).href)).get().file);
giveWayIfSimulated(file);

const record = openSync(process.env.COTERIE_TEST_RECORD!, "a");
// A test may start AVA itself.
delete process.env.COTERIE_TEST_RECORD;
// Tests may replace the functions of node:fs.
const write = writeSync;

function note(event: Entry["event"], title: string = "", seconds?: number): void {
  write(record, `${JSON.stringify({ file, event, title, seconds } satisfies Entry)}\n`);
}

/** The title of the running test. It is empty in hooks that belong to the whole file. */
const running = new AsyncLocalStorage<string>({ defaultValue: "" });
const real = new Set<string | undefined>();
watchRealUse(
  () => real.has(running.getStore()),
  (isBlocking) => {
    // Outside a test, such a call only asks whether a program is installed.
    if (isBlocking && running.getStore() === "") return;
    real.add(running.getStore());
    note("real", running.getStore());
  },
);

// The tests of a file run at once, so AVA's own times include each other. Here, a test gets the time since the last event of any
// test whenever it begins to wait, and when it ends.
const { uptime } = process;
const times = new Map<string | undefined, number>();
let chargedAt = uptime();
function charge(): void {
  const [title, now] = [running.getStore(), uptime()];
  times.set(title, (times.get(title) ?? 0) + now - chargedAt);
  chargedAt = now;
}
createHook({ trackPromises: false, init: charge }).enable();

interface Task {
  readonly title: string;
  readonly metadata: { readonly selected: boolean };
}

/** Whether the file has opened something real before its first test, such as a cluster that all its tests use. */
let sharesReal: boolean | undefined;
let hasFailedHook = false;
let hasFinished = false;
const { runTest, runSingle, runHooks, start } = runner;
Object.assign(runner, {
  async runTest(task: Task, ...rest: unknown[]): Promise<boolean> {
    sharesReal ??= real.has("");
    if (sharesReal) note("real", task.title);
    const hasPassed: boolean = await running.run(task.title, () => runTest.call(this, task, ...rest));
    note(hasPassed ? "passed" : "failed", task.title, times.get(task.title));
    return hasPassed;
  },
  runSingle(...args: unknown[]): Promise<unknown> {
    const result: Promise<unknown> = runSingle.apply(this, args);
    charge();
    return result.finally(charge);
  },
  async runHooks(...args: unknown[]): Promise<boolean> {
    const hasPassed: boolean = await runHooks.apply(this, args);
    if (!hasPassed && running.getStore() === "") hasFailedHook = true;
    return hasPassed;
  },
  async start(this: { readonly tasks: Record<"serial" | "concurrent", Task[]> }): Promise<void> {
    for (const { title, metadata } of [...this.tasks.serial, ...this.tasks.concurrent])
      if (!metadata.selected) note("left out", title);
    charge();
    await start.call(this);
    hasFinished = true;
  },
});

note("began");
process.on("exit", (code) => {
  if (code === 0 && hasFinished && !hasFailedHook) note("ended");
});
