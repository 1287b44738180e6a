/**
 * Tells a hot reload from a second module. Only handles with the same scope replace each other's handlers. Undefined where no
 * code is reloaded. `entry` is the running function that the application has called.
 */
export function reloadScope(entry: (...args: never[]) => unknown): string | undefined {
  const mode = process.env.NODE_ENV;
  // A development server may give a module another file name after each edit.
  if (mode === "development" || mode === "test") return "";
  if (mode) return undefined;
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, entry);
  const [, frame = ""] = String(trace.stack).split("\n", 2);
  // An edit changes lines and names, and a reloader adds a query to the file's URL.
  return frame.replace(/^\s*at (?:async )?(?:.*? \()?/, "").replace(/(?:[?#].*)?:\d+:\d+\)?$/, "");
}
