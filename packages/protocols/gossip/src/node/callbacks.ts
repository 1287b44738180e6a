// Checks the results of the application's functions.
import type { Codec, NodeId } from "@coterie/host";
import { refuseAsync, syncResult, warnOfSetting } from "@coterie/node-kit";
import type { Peers } from "../core/peers.ts";
import { OptionError } from "../errors.ts";

const isObjectOrAddress = (peer: unknown): boolean =>
  typeof peer === "string" ? peer.includes("://") : typeof peer === "object" && peer !== null;

/** A valid list costs one look at its first item. */
const hasNoIds = (list: readonly unknown[]): boolean => list.length > 0 && list.every(isObjectOrAddress);

/** With `acceptsSets`, a function may also return another iterable, or nothing. Throws `OptionError`. */
export function checkedPeers(
  name: string,
  peers: Peers,
  { acceptsSets = false }: { readonly acceptsSets?: boolean } = {},
): Peers {
  const advice = `${name} must give a list of node ids, as in () => members.alive().map(({ id }) => id).`;
  if (typeof peers !== "function") {
    if (hasNoIds(peers)) warnOfSetting(advice);
    return peers;
  }
  refuseAsync(name, peers, OptionError);
  return (): readonly NodeId[] => {
    const list = syncResult(name, peers(), OptionError);
    if (Array.isArray(list) ? !hasNoIds(list) : acceptsSets && list?.[Symbol.iterator]) return list;
    if (!acceptsSets || list) throw new OptionError(advice);
    warnOfSetting(advice);
    return [];
  };
}

/** Only warns of a promise from `decode`, because the application gets it unchanged and may await it. */
export function checkedCodec<Value>(codec: Codec<Value>): Codec<Value> {
  refuseAsync("codec.encode", codec.encode, OptionError);
  return {
    encode(value) {
      const writer = syncResult("codec.encode", codec.encode(value), OptionError);
      if (typeof writer?.finish === "function") return writer;
      throw new OptionError("codec.encode must return a writer with finish(), as jsonCodec() does.");
    },
    decode(bytes) {
      const value = codec.decode(bytes);
      if (value instanceof Promise)
        warnOfSetting(
          "codec.decode returns a promise, which your code gets instead of the value. Remove async.",
        );
      return value;
    },
  };
}
