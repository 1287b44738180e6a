/** An object whose properties call the methods of the same name. The owner decides which exist, as its code may be newer. */
export function stubOf<Stub>(
  call: (method: string, args: unknown[]) => Promise<unknown>,
  known: ReadonlyMap<string, unknown>,
): Stub {
  const isMethod = (name: string): boolean =>
    known.has(name) || !(name === "then" || name === "toJSON" || name in Object.prototype);
  return new Proxy(
    {},
    {
      get: (target, name) =>
        typeof name === "string" && isMethod(name)
          ? (...args: unknown[]) => call(name, args)
          : Reflect.get(target, name),
    },
  ) as Stub;
}
