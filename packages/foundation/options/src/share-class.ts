interface ErrorClass {
  readonly name: string;
  readonly prototype: Error;
}

/**
 * Makes `instanceof` accept the errors of this class from every copy of its package. Assign the result to the static field
 * `shared`, so that a bundler can drop an unused class. `id` is `package.ClassName`, and stays even if the class moves.
 * Pass the class by name: with `this`, Rolldown keeps it.
 */
export function shareClass(Class: ErrorClass, id: string): unknown {
  const mark = Symbol.for(`coterie.${id}`);
  Object.defineProperty(Class.prototype, mark, { value: true });
  Object.defineProperty(Class, Symbol.hasInstance, {
    value(this: unknown, value: unknown): unknown {
      // Subclasses inherit this method, but must not accept the errors of their base.
      return this === Class
        ? typeof value === "object" && value !== null && mark in value
        : Object[Symbol.hasInstance].call(this, value);
    },
  });
  // Bundlers rename classes, and some errors take their name from their class.
  return Object.defineProperty(Class, "name", { value: id.split(".")[1] });
}
