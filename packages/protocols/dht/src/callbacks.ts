// Checks the results of the application's functions.
import { OptionError, refuseAsync, syncResult, warnOfSetting } from "@coterie/options";
import type { Codec, NodeId } from "@coterie/ports";

/** Throws `OptionError`. */
export function checkedCodec<Value>(codec: Codec<Value>): Codec<Value> {
  refuseAsync("codec.encode", codec.encode);
  refuseAsync("codec.decode", codec.decode);
  return {
    encode(value) {
      const writer = syncResult("codec.encode", codec.encode(value));
      if (typeof writer?.finish === "function") return writer;
      throw new OptionError("codec.encode must return a writer with finish(), as jsonCodec() does.");
    },
    decode: (bytes) => syncResult("codec.decode", codec.decode(bytes)),
  };
}

/** An error would stop many nodes at once, as when a new member has not been measured yet. So it only causes a warning. */
export function checkedDelay(delay: (id: NodeId) => number): (id: NodeId) => number {
  return (id) => {
    try {
      return syncResult("delay", delay(id));
    } catch {
      warnOfSetting(
        "delay has thrown an error or returned a promise, so that node counts as the most distant. Return a number for each member.",
      );
      return Number.POSITIVE_INFINITY;
    }
  };
}
