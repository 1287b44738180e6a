// For Coterie's own packages. Any release may change these exports.

export { printable } from "./printable.ts";
export { parseSize } from "./typed-values.ts";
