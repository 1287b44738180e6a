import type { Reports } from "../sockets.ts";
import { type SecurityOptions, sharedKeysOf, toZ85 } from "./keys.ts";

/** Whether a client with this public key may connect. Counts and reports a key that may not. */
export function admitsKey(
  security: SecurityOptions,
  { counters, refusals, refused }: Reports,
  key: Uint8Array | undefined,
  address: string,
): boolean {
  const publicKey = key?.length === 32 ? toZ85(key) : "";
  if (publicKey !== "" && new Set(security.peers.values()).has(publicKey)) return true;
  if (sharedKeysOf(security).some((keys) => keys.publicKey === publicKey)) return true;
  counters.refusedKeys++;
  refusals.report("key", publicKey);
  refused.refuse({ peer: `key ${publicKey}`, address, reason: "it is not in security.peers", by: "here" });
  return false;
}

/** The status for an unknown key. A DEALER of libzmq tries again after 300 ("try again later"), but never after 400. */
export const unknownKeyStatus = "300";
