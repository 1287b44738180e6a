import { createHook, executionAsyncResource } from "node:async_hooks";
import type { Globals } from "@coterie/simulation";
import { callersIn, framesOf, isOfLogger } from "./loggers.ts";
import { replaceMembers } from "./virtual-globals.ts";

const realFetch: unknown = globalThis.fetch;

/** What Node's asynchronous resources stand for, by their type. */
const kinds: readonly (readonly [RegExp, string])[] = [
  [/^(FSREQ|FILEHANDLE|FSEVENT)/, "a file"],
  [/^(TCP|PIPECONNECT|GETADDRINFO|QUERY|UDP|TLS|HTTP|WRITEWRAP)/, "the network"],
  [/^(PROCESSWRAP|WORKER)$/, "another process or thread"],
  [/^(ZLIB|[A-Z0-9]+REQUEST)$/, "Node's thread pool"],
  [
    /^(Timeout|Immediate)$/,
    "a real timer, from a copy of a timer function that was made before the simulation",
  ],
];

/** Reports the I/O that is started while `isWatched` holds, with the stack of its caller. `fetch` is always reported, and never started. */
export function watchRealIo(
  isWatched: (() => boolean) | undefined,
  report: (what: string, stack: string) => void,
): Globals {
  const found = (what: string, frames: readonly string[]): void =>
    report(what, callersIn(frames).slice(0, 4).join("\n"));
  /** What loggers have started. Node's streams continue from there without a frame of the logger. */
  const logging = new WeakSet<object>();
  const init = (_id: number, type: string, _trigger: number, resource: object): void => {
    if (type === "PROMISE" || !isWatched?.()) return;
    const what = kinds.find(([pattern]) => pattern.test(type))?.[1];
    if (what === undefined && type !== "TickObject") return;
    const frames = framesOf(init, 30);
    if (logging.has(executionAsyncResource()) || isOfLogger(frames)) logging.add(resource);
    else if (what !== undefined) found(what, frames);
  };
  const hook = createHook({ init });
  const fetch = (): Promise<never> => {
    found("the network, through fetch", framesOf(fetch, 30));
    return new Promise(() => {});
  };
  let restore = (): void => {};
  return {
    replace() {
      // The test may have put a fake there.
      restore = replaceMembers(globalThis.fetch === realFetch ? [[globalThis, { fetch }]] : []);
      if (isWatched) hook.enable();
    },
    restore() {
      hook.disable();
      restore();
    },
  };
}
