// For programs that use the option names of Coterie release 0.2.0.
import { OptionError } from "@coterie/host";

/** The value of an option that also has an older name. Pass the older value in the new option's terms. Throws `OptionError`. */
export function eitherName<Value>(
  name: string,
  value: Value | undefined,
  olderName: string,
  older: Value | undefined,
): Value | undefined {
  if (value === undefined) return older;
  if (older === undefined || older === value) return value;
  throw new OptionError(`${name} replaces ${olderName}, and the two disagree. Remove ${olderName}.`);
}
