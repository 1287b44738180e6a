// Hands disk calls to threads. A thread takes about 10 MB, so all disks share them, and another one starts only if calls wait.
import timers from "node:timers";
import { DiskThread, type Request } from "./thread.ts";

/** Tests of applications replace the timers. */
const { setTimeout, setInterval, clearInterval } = timers;

const threadsMax = 32;
/** A folder whose disk hangs leaves the other threads to other folders. */
const threadsOfFolderMax = 6;
/** Another thread starts if a call has waited this long. Beyond `overlap.threads`, no call may have begun in that time. */
const stuckMs = 20;
/** Quick syncs of several journals should overlap too. Up to `threads`, one starts whenever this many syncs have waited. */
const overlap = { syncs: 50, threads: 4 };
/** A thread ends after a whole period without work. */
const periodMs = 30_000;
/** While files are open, this many threads stay: one for bulk work, and one for journals. */
const threadsKept = 2;
const startAgainMs = 1_000;

export interface Call extends Request {
  readonly folder: string;
  resolve(value: unknown): void;
  reject(error: unknown): void;
  /** Makes the call if no thread can start. */
  withoutThread(request: Request): Promise<unknown>;
}

interface Slot {
  readonly thread: DiskThread;
  call: Call | undefined;
  wasUsed: boolean;
}

let slots: Slot[] = [];
const waiting: Call[] = [];
let start: "possible" | "running" | "failed" = "possible";
let [begunCalls, delayedSyncs, openFiles] = [0, 0, 0];
let isWatching = false;
let sweeper: NodeJS.Timeout | undefined;

export function schedule(call: Call): void {
  waiting.push(call);
  dispatch();
  if (slots.length === 0 || (call.name === "script" && slots.length < threadsKept)) startThread();
  else if (call.name.endsWith("sync") && waiting.length > 0 && slots.length < overlap.threads)
    if (++delayedSyncs >= overlap.syncs) startThread();
}

export function countOpenFiles(change: 1 | -1): void {
  openFiles += change;
}

/** Whether a folder has calls that wait for a thread or for the event loop, and none that waits for its disk. */
export function waitsForThread(folder: string): boolean {
  const isOwn = (call: Call | undefined): boolean => call?.folder === folder;
  return waiting.some(isOwn) && !slots.some(({ call, thread }) => isOwn(call) && thread.isInCall);
}

function mayBegin({ folder }: Call): boolean {
  return (
    slots.length < threadsOfFolderMax ||
    slots.filter(({ call }) => call?.folder === folder).length < threadsOfFolderMax
  );
}

function dispatch(): void {
  for (const slot of slots)
    while (!slot.call) {
      const next = waiting.findIndex(mayBegin);
      if (next < 0) return;
      begin(slot, waiting.splice(next, 1)[0]!);
    }
  if (waiting.length > 0 && !isWatching) watch();
}

function begin(slot: Slot, call: Call): void {
  try {
    slot.thread.run(call, (error, value) => {
      slot.call = undefined;
      if (error) call.reject(error);
      else call.resolve(value);
      dispatch();
    });
    slot.call = call;
    slot.wasUsed = true;
    begunCalls++;
  } catch (error) {
    call.reject(error);
  }
}

function watch(): void {
  const [before, last] = [begunCalls, waiting.at(-1)!];
  isWatching = true;
  setTimeout(() => {
    isWatching = false;
    const isStuck = begunCalls === before || (slots.length < overlap.threads && waiting.includes(last));
    if (isStuck && waiting.some(mayBegin) && slots.every(({ thread }) => thread.isInCall)) startThread();
    dispatch();
  }, stuckMs).unref();
}

function startThread(): void {
  if (start === "failed") return doWithoutThreads();
  if (start === "running" || slots.length >= threadsMax) return;
  start = "running";
  try {
    const thread: DiskThread = new DiskThread(() => {
      slots = slots.filter((slot) => slot.thread !== thread);
      if (slots.length === 0 && waiting.length > 0) startThread();
    });
    thread.run({ name: "exists", args: [""] }, (error) => {
      if (error) return failStart();
      start = "possible";
      delayedSyncs = 0;
      slots.push({ thread, call: undefined, wasUsed: true });
      sweeper ??= setInterval(sweep, periodMs).unref();
      dispatch();
    });
  } catch {
    failStart();
  }
}

/** The process may lack the permission, memory or file descriptors. */
function failStart(): void {
  start = "failed";
  delayedSyncs = 0;
  setTimeout(() => {
    start = "possible";
  }, startAgainMs).unref();
  doWithoutThreads();
}

function doWithoutThreads(): void {
  if (slots.length === 0) for (const call of waiting.splice(0)) call.resolve(call.withoutThread(call));
}

function sweep(): void {
  const unused = slots
    .slice(openFiles > 0 ? threadsKept : 0)
    .filter(({ call, wasUsed }) => !call && !wasUsed);
  slots = slots.filter((slot) => !unused.includes(slot));
  for (const { thread } of unused) thread.end();
  for (const slot of slots) slot.wasUsed = false;
  delayedSyncs = 0;
  if (slots.length > 0) return;
  clearInterval(sweeper);
  sweeper = undefined;
}
