/**
 * Makes the stacks that code reads in a world the same in every folder and under every test runner. A node may store or send a
 * stack, as for a failed job, and its size then changes the timing of links and disks.
 */

type Format = (error: Error, frames: NodeJS.CallSite[]) => unknown;

/** V8 calls the format when a stack is first read. */
const hooks: { prepareStackTrace?: Format | undefined; stackTraceLimit: number } = Error;

const framesMax = 10;

/** The start of a frame, and the folders of its file. */
const folders = /^(\s*at (?:async )?(?:.*? \((?=.*\)$))?)(.*[\\/])/;

/** `ambient.ts` recognizes these libraries by their folders, wherever they are installed. */
const recognized = /[\\/](croner|lodash)[\\/]/;

/** A dependency keeps its path from `node_modules` on. */
function withoutFolders(frame: string): string {
  return frame.replace(folders, (_, start: string, path: string) => {
    const at = path.includes("node_modules") ? path.lastIndexOf("node_modules") : path.search(recognized);
    return at < 0 ? start : start + path.slice(at).replaceAll("\\", "/");
  });
}

const plainFormat: Format = (error, frames) =>
  [Error.prototype.toString.call(error), ...frames].join("\n    at ");

/** Builds on the runner's format, which may apply source maps. */
function portable(format: Format = plainFormat): Format {
  return (error, all) => {
    // Node's own frames depend on its version, and on what else the real event loop has to do.
    const frames = all.filter((frame) => !frame.getFileName()?.startsWith("node:")).slice(0, framesMax);
    const stack = format(error, frames);
    if (typeof stack !== "string") return stack;
    const lines = stack.split("\n");
    return lines
      .map((line, i) => (i < lines.length - frames.length ? line : withoutFolders(line)))
      .join("\n");
  };
}

let outside: typeof hooks | undefined;

/** Enough to get past the frames of a library to the program that called it. */
const callerFramesMax = 100;

/**
 * Names the place that has called `callee`, with its folders. If that place is in a dependency, also names the program's own line
 * that led to it.
 */
export function callerOf(callee: (...parameters: never[]) => unknown): string {
  const inside = { prepareStackTrace: hooks.prepareStackTrace, stackTraceLimit: hooks.stackTraceLimit };
  Object.assign(hooks, outside, { stackTraceLimit: callerFramesMax });
  const holder = new Error();
  Error.captureStackTrace?.(holder, callee);
  const stack = String(holder.stack);
  Object.assign(hooks, inside);
  const places = stack
    .split("\n")
    .flatMap((frame) => /^(?:\s*at (?:async )?(?:.*? \()?|[^@]*@)(.+:\d+:\d+)\)?$/.exec(frame)?.[1] ?? [])
    .filter((place) => !place.startsWith("node:"));
  const [first = "an unknown line"] = places;
  const own = places.find((place) => !place.includes("node_modules")) ?? first;
  return own === first ? first : `${own} (in ${first})`;
}

export const portableStacks: { replace(): void; restore(): void } = {
  replace(): void {
    outside = { prepareStackTrace: hooks.prepareStackTrace, stackTraceLimit: hooks.stackTraceLimit };
    hooks.prepareStackTrace = portable(outside.prepareStackTrace);
    // Leaves room for the frames that are dropped.
    hooks.stackTraceLimit = 2 * framesMax;
  },
  restore(): void {
    Object.assign(hooks, outside);
  },
};
