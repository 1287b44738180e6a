// Checks the results of the application's functions.
import { type Codec, type NodeId, OptionError } from "@coterie/host";
import { refuseAsync, syncResult, warnOfSetting } from "@coterie/node-kit";

/** Only warns of a promise from `decode`, because the application gets it unchanged and may await it. */
export function checkedCodec<Value>(codec: Codec<Value>): Codec<Value> {
  refuseAsync("codec.encode", codec.encode);
  return {
    encode(value) {
      const writer = syncResult("codec.encode", codec.encode(value));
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

/** Only warns, because messages also arrive over distant nodes. */
export function checkedDelay(delay: (id: NodeId) => number): (id: NodeId) => number {
  return (id) => {
    // An error would stop many nodes at once, as when a new member has not been measured yet.
    let result: unknown = Number.POSITIVE_INFINITY;
    try {
      result = delay(id);
    } catch {
      warnOfSetting(
        "delay has thrown an error, so that node counts as the most distant. Return a number for each member.",
      );
    }
    if (result instanceof Promise) {
      result.catch(() => {});
      warnOfSetting("delay returns a promise, so all nodes count as equally close. Remove async.");
    }
    return result as number;
  };
}
