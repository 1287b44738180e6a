// A logger outlives the simulated nodes, and the application does not wait for it. So it gets real I/O and real timers. A virtual
// timer would end with its node, and the logger would never write again.

const loggers =
  /node_modules[\\/](pino|sonic-boom|thread-stream|winston|file-stream-rotator|bunyan|log4js|streamroller|consola|debug)(-[\w-]+)?[\\/](?!.*node_modules)/;
/** Code that only passes a call on. */
const carriers =
  /node:|\(<anonymous>\)|[\\/]readable-stream[\\/]|[\\/]cluster[\\/](src[\\/]testing|dist)[\\/]/;

/** The lines of the stack, from the caller of `below` on. */
export function framesOf(below: (...args: never[]) => unknown, count: number): string[] {
  const { stackTraceLimit } = Error;
  const holder = { stack: "" };
  Error.stackTraceLimit = count;
  Error.captureStackTrace(holder, below);
  Error.stackTraceLimit = stackTraceLimit;
  return holder.stack.split("\n").slice(1);
}

export const callersIn = (frames: readonly string[]): string[] =>
  frames.filter((frame) => !carriers.test(frame));

/** Only the nearest caller counts, because a logger's middleware also calls the application. */
export const isOfLogger = (frames: readonly string[]): boolean =>
  frames.some((frame) => /^\s*at \S*console\./i.test(frame)) || loggers.test(callersIn(frames)[0] ?? "");
