/** Throws the error of a step. If earlier steps or attempts may have changed something, the error must not deny an effect. */
export function rethrowAfter(changes: number, error: unknown): never {
  if (changes === 0 || (error as { readonly mayCommit?: boolean } | undefined)?.mayCommit !== false)
    throw error;
  const message = (error as Error).message.replace(
    "It has no effect: retry it.",
    "An earlier step may have taken effect.",
  );
  throw Object.assign(error as Error, { message, mayCommit: true });
}
