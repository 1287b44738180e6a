/** The key of the method that `console.log` and test reports of Node.js call to show a value. */
export const inspectSymbol: unique symbol = Symbol.for("nodejs.util.inspect.custom") as never;

export type InspectOptions = object;

/** Formats any value; passed by Node.js. */
export type Inspect = (value: unknown, options: InspectOptions) => string;
