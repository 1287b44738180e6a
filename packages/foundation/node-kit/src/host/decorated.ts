/**
 * Returns an object that has the members of `changes`, and passes all others on to `base`. It leaves `base` as it is. Unlike the
 * proxy of `withHost`, the result is an ordinary object, which an application can inspect or spy on.
 */
export function decorated<Base extends object, Changes extends object = Partial<Base>>(
  base: Base,
  changes: Changes & Partial<Base>,
): Base & Changes {
  const result = Object.create(Object.getPrototypeOf(base), Object.getOwnPropertyDescriptors(changes));
  for (let owner = base; Object.getPrototypeOf(owner) !== null; owner = Object.getPrototypeOf(owner))
    for (const name of Reflect.ownKeys(owner)) {
      if (name === "constructor" || Object.hasOwn(result, name)) continue;
      const { value, enumerable = false } = Object.getOwnPropertyDescriptor(owner, name)!;
      // Methods may use private fields. A function in a field may have properties, which a wrapper would drop.
      const member =
        typeof value === "function"
          ? {
              value:
                owner === base
                  ? value
                  : (...args: unknown[]) =>
                      Reflect.apply(Reflect.get(base, name) as () => unknown, base, args),
              writable: true,
            }
          : { get: () => Reflect.get(base, name), set: (next: unknown) => Reflect.set(base, name, next) };
      Object.defineProperty(result, name, { ...member, enumerable, configurable: true });
    }
  return result;
}
