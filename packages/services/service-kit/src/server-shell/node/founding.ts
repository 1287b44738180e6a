import { OptionError, parseSwitch, plainValue } from "@coterie/options";

/** Whether the operator has allowed a majority of the founders to begin a cluster. Throws `OptionError`. */
export function beginsWithMajority(): boolean {
  const value = plainValue(process.env.COTERIE_BEGIN_WITH_MAJORITY ?? "");
  const isAllowed = parseSwitch(value || "false");
  if (isAllowed === undefined)
    throw new OptionError(`COTERIE_BEGIN_WITH_MAJORITY must be true or false, not ${JSON.stringify(value)}.`);
  return isAllowed;
}
