import { createHook } from "node:async_hooks";
import type { Globals } from "@coterie/simulation";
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
  const found = (what: string): void => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 30;
    const frames = new Error().stack!.split("\n").slice(1);
    Error.stackTraceLimit = stackTraceLimit;
    if (frames.some((frame) => /^\s*at \S*console\./i.test(frame))) return;
    const own = frames.filter((frame) => !/node:|[\\/]cluster[\\/](src[\\/]testing|dist)[\\/]/.test(frame));
    report(what, own.slice(0, 4).join("\n"));
  };
  const hook = createHook({
    init(_, type) {
      if (type === "PROMISE" || !isWatched?.()) return;
      const what = kinds.find(([pattern]) => pattern.test(type))?.[1];
      if (what !== undefined) found(what);
    },
  });
  const fetch = (): Promise<never> => {
    found("the network, through fetch");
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
