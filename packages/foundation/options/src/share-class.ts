// The original of this file is in @coterie/options. Packages that must not load it have a copy, which a test keeps identical.

type Test = (error: Error & { readonly code?: unknown }) => unknown;

interface ErrorClass {
  readonly name: string;
  readonly prototype: Error;
  readonly shared?: unknown;
}

/**
 * Makes `instanceof` accept the errors of this class from every copy of its package. Assign the result to the static field
 * `shared`, so that a bundler can drop an unused class. `id` is `package.ClassName`, and stays even if the class moves.
 * Pass the class by name: with `this`, Rolldown keeps it.
 * @internal
 */
export function shareClass(Class: ErrorClass, id: string, acceptsUnmarked?: Test): unknown {
  const mark = Symbol.for(`coterie.${id}`);
  Object.defineProperty(Class.prototype, mark, { value: true });
  Object.defineProperty(Class, Symbol.hasInstance, {
    value(this: unknown, value: unknown): unknown {
      // Subclasses inherit this method, but must not accept the errors of their base.
      return this === Class
        ? typeof value === "object" && value !== null && (mark in value || acceptsUnmarked?.(value as Error))
        : Object[Symbol.hasInstance].call(this, value);
    },
  });
  // Bundlers rename classes, and some errors take their name from their class.
  return Object.defineProperty(Class, "name", { value: id.split(".")[1] });
}

/**
 * `shareClass` for a class of Coterie release 0.2.0 or earlier. Those errors have no mark, so it recognizes them by the
 * names of their classes and by `evidence`: their code, or a test of their fields.
 * @internal
 */
export function shareOldClass(Class: ErrorClass, id: string, evidence: string | RegExp | Test): unknown {
  // The class does not have its own field yet, so this is its nearest shared base.
  const Base = Class.shared as ErrorConstructor | undefined;
  const fits: Test =
    typeof evidence === "function"
      ? evidence
      : ({ code }) =>
          typeof code === "string" &&
          (typeof evidence === "string" ? code === evidence : evidence.test(code));
  return shareClass(
    Class,
    id,
    (error) => fits(error) && hasUnmarkedClass(error, Class.name) && (!Base || error instanceof Base),
  );
}

/**
 * `shareOldClass` for the classes of one package. `name` omits the ending `Error`. By default, the evidence is the code that
 * a prefix and the name give: `QUEUE_NO_MESSAGE` for `NoMessage`, and `QUEUE_FULL` for `QueueFull`.
 * @internal
 */
export function classSharer(
  packageName: string,
  ...prefixes: string[]
): (Class: ErrorClass, name: string, evidence?: string | RegExp | Test) => unknown {
  return (Class, name, evidence) => {
    const words = name.replace(/\B[A-Z]/g, "_$&").toUpperCase();
    const hasCode: Test = ({ code }) =>
      prefixes.some((prefix) => code === (words.startsWith(prefix) ? words : prefix + words));
    return shareOldClass(Class, `${packageName}.${name}Error`, evidence ?? hasCode);
  };
}

function hasUnmarkedClass(error: object, name: string): boolean {
  if (Object.prototype.toString.call(error) !== "[object Error]") return false;
  for (let one = Object.getPrototypeOf(error); one; one = Object.getPrototypeOf(one))
    if (one.constructor?.name === name && !Object.hasOwn(one.constructor, Symbol.hasInstance)) return true;
  return false;
}
