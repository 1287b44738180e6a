// Checks the results of the application's functions.

import { refuseAsync, syncResult } from "@coterie/options";
import type { Codec, NodeId } from "@coterie/ports";
import type { Peers } from "../core/peers.ts";
import { OptionError } from "../errors.ts";

const isObjectOrAddress = (peer: unknown): boolean =>
  typeof peer === "string" ? peer.includes("://") : typeof peer === "object" && peer !== null;

/** A valid list costs one look at its first item. */
const hasNoIds = (list: readonly unknown[]): boolean => list.length > 0 && list.every(isObjectOrAddress);

/** With `acceptsSets`, a function may also return another iterable. Throws `OptionError`. */
export function checkedPeers(
  name: string,
  peers: Peers,
  { acceptsSets = false }: { readonly acceptsSets?: boolean } = {},
): Peers {
  const advice = `${name} must give a list of node ids, as in () => members.alive().map(({ id }) => id).`;
  if (typeof peers !== "function") {
    if (hasNoIds(peers)) throw new OptionError(advice);
    return peers;
  }
  refuseAsync(name, peers, OptionError);
  return (): readonly NodeId[] => {
    const list = syncResult(name, peers(), OptionError);
    if (Array.isArray(list) ? !hasNoIds(list) : acceptsSets && list?.[Symbol.iterator]) return list;
    throw new OptionError(advice);
  };
}

/** Throws `OptionError`. */
export function checkedCodec<Value>(codec: Codec<Value>): Codec<Value> {
  refuseAsync("codec.encode", codec.encode, OptionError);
  refuseAsync("codec.decode", codec.decode, OptionError);
  return {
    encode(value) {
      const writer = syncResult("codec.encode", codec.encode(value), OptionError);
      if (typeof writer?.finish === "function") return writer;
      throw new OptionError("codec.encode must return a writer with finish(), as jsonCodec() does.");
    },
    decode: (bytes) => syncResult("codec.decode", codec.decode(bytes), OptionError),
  };
}
