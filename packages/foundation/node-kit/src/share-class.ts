// A process may have two copies of a package, because @coterie/client contains one. Released copies use these symbols too.

/** Makes `instanceof` accept the errors of this class from all copies. Assign the result to a static field, so that a bundler can drop an unused class. */
export function shareClass(Class: abstract new (...args: never[]) => Error, name: string): symbol {
  const mark = Symbol.for(`coterie.objects.${name}`);
  Object.defineProperty(Class.prototype, mark, { value: true });
  Object.defineProperty(Class, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      return this === Class
        ? typeof value === "object" && value !== null && mark in value
        : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
  return mark;
}
