export { NodeOnlyError, OptionError } from "./errors.ts";
export { parseExactJson } from "./exact-json.ts";
export { warnOfRepeatedFlags } from "./repeated-flags.ts";
export { type Chosen, chooseOptions, type OptionRule, type OptionTable } from "./table.ts";
export { decodeTextFile, plainValue, splitList, unexpandedVariable, unquote } from "./text.ts";
export { parseDuration, parseSwitch, parseTime } from "./typed-values.ts";
export { nearest, warnOfSetting, warnOfUnknown } from "./unknown.ts";
export { warnOfUnknownVariables } from "./variables.ts";
export { divertWarnings, emitWarning, type WarningListener } from "./warnings.ts";
