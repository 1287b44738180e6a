// For Coterie's own packages. Any release may change these exports.

export { printable } from "./printable.ts";
export { refuseRepeatedFlags } from "./repeated-flags.ts";
export { parseSize } from "./typed-values.ts";
export { refuseMisspelledVariables } from "./variables.ts";
