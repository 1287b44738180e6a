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
