// A process may have two copies of this package, because @coterie/client contains one. The definitions may then come from one
// copy, and the code that runs them from the other.

/** Recognizes an error of another package, which may have several copies too. */
export const isNamed = (error: unknown, ...names: readonly string[]): boolean =>
  names.includes((error as Error | undefined)?.name as string);
