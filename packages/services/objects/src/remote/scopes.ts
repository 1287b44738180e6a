import type { Caller, Right } from "@coterie/service-kit/internal/gateway";
import { dataPrefix, indexPrefix, limitsPrefix, removedKey, reserveKey, runsPrefix } from "../core/keys.ts";
import { pausedKey } from "../node/pause.ts";
import { defaultPrefix as prefix } from "../options.ts";

/** The prefixes of the store's keys that a client's scopes for objects include. Only gateways write the list of workers. */
export function objectKeysOf({ access }: Caller, right: Right): readonly string[] {
  return access
    .prefixes("objects", right)
    .flatMap((type) => [
      dataPrefix(prefix) + type,
      indexPrefix(prefix) + type,
      runsPrefix(prefix) + type,
      limitsPrefix(prefix) + type,
      removedKey(prefix, type),
      `${prefix}presence/["${type}`,
      `${prefix}history`,
      reserveKey(prefix),
      ...(right === "read" ? [pausedKey] : []),
    ]);
}
