/** The fakes of Jest, Vitest and Sinon have a clock. Those of `node:test` are bound functions. */
export function isFakeTimer(timer: { readonly name: string } | undefined): boolean {
  return timer !== undefined && ("clock" in timer || timer.name.startsWith("bound "));
}
