export interface ReloadScope {
  /** Only handles with the same file replace each other's handlers. */
  readonly file: string;
  /** The same for handles whose code was not reloaded in between. Undefined in development, where any handle may be a reload. */
  readonly edition?: string;
}

/**
 * Tells a hot reload from a second module. Undefined where no code is reloaded. `entry` is the running function that the
 * application has called.
 */
export function reloadScope(entry: (...args: never[]) => unknown): ReloadScope | undefined {
  const mode = process.env.NODE_ENV;
  // A development server may give a module another file name after each edit.
  if (mode === "development" || mode === "test") return { file: "" };
  if (mode) return undefined;
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, entry);
  const [, frame = ""] = String(trace.stack).split("\n", 2);
  // An edit changes lines and names, and a reloader adds a query to the file's URL.
  const url = frame.replace(/^\s*at (?:async )?(?:.*? \()?/, "").replace(/:\d+:\d+\)?$/, "");
  return { file: url.replace(/[?#].*/, ""), edition: url };
}
