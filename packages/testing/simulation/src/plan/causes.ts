/** Whether an error, or any error that it wraps, passes the test. */
export function hasCause(outermost: unknown, test: (error: { readonly code?: unknown }) => boolean): boolean {
  const all = new Set([outermost]);
  for (const each of all) {
    if (test(each ?? {})) return true;
    const { cause, errors, error, suppressed } = (each ?? {}) as Record<string, unknown>;
    for (const inner of [cause, errors, error, suppressed].flat()) all.add(inner);
  }
  return false;
}

/** Whether an error is an `AmbientUseError`, or wraps one. An error from another node, or in a new error, may keep only its text. */
export function isAmbientUse(error: unknown): boolean {
  return hasCause(error, (each) => {
    const { code, message } = each as { readonly code?: unknown; readonly message?: unknown };
    const text = typeof each === "string" ? each : message;
    return (
      code === "AMBIENT_USE" ||
      (typeof text === "string" && text.includes(" was used inside a simulated world"))
    );
  });
}
