/** Unlike `instanceof`, this also matches a `MethodError`, which has the name of the error that its method has thrown. */
export const isNamed = (error: unknown, ...names: readonly string[]): boolean =>
  names.includes((error as Error | undefined)?.name as string);
