// Detects code that uses a real process, thread, socket or timer. A busy machine can make such code fail.
import { createHook } from "node:async_hooks";
import childProcess from "node:child_process";
import { syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";

const realResources = new Set([
  "PROCESSWRAP",
  "WORKER",
  "TCPCONNECTWRAP",
  "TCPSERVERWRAP",
  "PIPECONNECTWRAP",
  "PIPESERVERWRAP",
  "UDPWRAP",
]);
/** `t.timeout` and `simulateCluster` set real timers to notice a test that hangs. */
const watchdog = /\/ava\/lib\/|\/cluster\/src\/testing\/advancer\.ts/;

function isSetByWatchdog(): boolean {
  const frames = (new Error().stack ?? "").split("\n").slice(1);
  const caller = frames.find((frame) => !/[ (]node:/.test(frame) && !frame.includes(import.meta.url));
  return watchdog.test(caller ?? "");
}

function beforeCalls<T extends object>(owner: T, method: keyof T, listener: (self: unknown) => void): void {
  const proxy = new Proxy(owner[method] as () => unknown, {
    apply(target, self, args): unknown {
      listener(self);
      return Reflect.apply(target, self, args);
    },
  });
  Object.assign(owner, { [method]: proxy });
}

/** Calls `onUse` in the asynchronous context of each use, unless `isKnown` returns true there. */
export function watchRealUse(isKnown: () => boolean, onUse: (isBlocking: boolean) => void): void {
  const report = (isBlocking: boolean = false): void => {
    if (!isKnown()) onUse(isBlocking);
  };
  createHook({
    trackPromises: false,
    init(_id, type): void {
      if (type === "Timeout" ? !isKnown() && !isSetByWatchdog() : realResources.has(type)) report();
    },
  }).enable();
  // These calls create no asynchronous resource. A test may write to a connection that an earlier test has opened.
  for (const method of ["spawnSync", "execSync", "execFileSync"] as const)
    beforeCalls(childProcess, method, () => report(true));
  beforeCalls(Socket.prototype, "_write", (socket) => {
    if (socket !== process.stdout && socket !== process.stderr) report();
  });
  syncBuiltinESMExports();
}
