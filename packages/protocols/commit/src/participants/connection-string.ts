import { OptionError } from "@coterie/options";

/** Throws `OptionError` for a connection string in place of a pool. The general check of options would print its password. */
export function refuseConnectionString(call: string, options: unknown): void {
  const given = [options, (options as { readonly pool?: unknown } | undefined)?.pool];
  if (given.some((value) => typeof value === "string" || value instanceof URL))
    throw new OptionError(`${call} takes { name, pool } with a Pool of the driver, not a connection string.`);
}
