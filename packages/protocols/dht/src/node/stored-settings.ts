// Refuses a start whose options do not fit what the table's folder holds.
import type { Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Replica } from "../core/storage/replica.ts";
import { AwayTooLongError } from "../errors.ts";
import type { WireLimits } from "./codecs.ts";

const copyAdvice = "To change it, copy the values to a table with another name.";

function refuse(table: string, option: string, text: string): never {
  throw new OptionError(`The option ${option} of the table "${table}" ${text}`);
}

/** Tables with and without siblings have different formats, so they use separate channels and folders. */
export function suffixOf(siblings: boolean): string {
  return siblings ? ".siblings" : "";
}

/** Throws `OptionError` if the table would begin empty next to its folder of the other format. */
export async function checkSiblings(
  { disk }: Host,
  { name, siblings }: { readonly name: string; readonly siblings: boolean },
  folder: string,
): Promise<void> {
  const isUsed = async (is: boolean): Promise<boolean> => (await disk.list(folder + suffixOf(is))).length > 0;
  if ((await isUsed(!siblings)) && !(await isUsed(siblings)))
    refuse(
      name,
      "siblings",
      `is ${siblings}, but was ${!siblings} when this folder was written. Restore the option. ${copyAdvice}`,
    );
}

interface StoredSettings extends WireLimits {
  readonly name: string;
  readonly copies: number;
  readonly merges: boolean;
}

/**
 * Throws `OptionError` if the settings do not fit the replica, or the error with which the table has stopped. Otherwise records
 * whether the table merges.
 */
export function checkStored(replica: Replica, settings: StoredSettings): void {
  const { name, copies, merges, keyLengthMax, valueBytesMax } = settings;
  const { state, store } = replica;
  if (state.refusedKey !== undefined) throw new AwayTooLongError(name, state.refusedKey);
  if (state.merges === !merges)
    refuse(
      name,
      "merge",
      `is ${merges ? "set" : "missing"}, but this folder was written ${merges ? "without" : "with"} it. Restore the option. ${copyAdvice}`,
    );
  if (state.members > copies)
    refuse(
      name,
      "copies",
      `is ${copies}, but this folder had ${state.members}. Restore the option. For fewer copies, copy the values to a table with another name.`,
    );
  for (const {
    entry: { key, value },
  } of store.values()) {
    if (key.length > keyLengthMax)
      refuse(
        name,
        "keyLengthMax",
        `is below the ${key.length} characters of a stored key or tombstone. Restore the option.`,
      );
    if (value.length > valueBytesMax)
      refuse(
        name,
        "valueBytesMax",
        `is below the ${value.length} bytes of the key ${JSON.stringify(key)}. Restore the option, and shorten or delete such values before you lower it.`,
      );
  }
  if (state.merges === undefined) replica.updateState({ merges });
}
