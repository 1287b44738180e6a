import type { Codec } from "@coterie/ports";
import { lacksExpiry, ttlMsMax } from "../core/storage/expiry.ts";
import type { DhtMessage, Entry, KademliaMessage } from "../gen/dht.ts";

export type TableMessage = DhtMessage | KademliaMessage;

/** A codec that converts expiries from the sender's wall clock to the receiver's, so that the two clocks may differ. */
export function withLocalExpiries<Message extends TableMessage>(
  codec: Codec<Message>,
  wall: () => number,
): Codec<Message> {
  return {
    encode(message, writer) {
      const hasExpiry = entriesIn(message).some(({ expiresAtMs }) => expiresAtMs !== undefined);
      return codec.encode(hasExpiry ? { ...message, wallMs: Math.floor(wall()) } : message, writer);
    },
    decode(input, length) {
      const message = codec.decode(input, length);
      if (message.wallMs === undefined) return message;
      for (const entry of entriesIn(message)) {
        if (entry.expiresAtMs === undefined || lacksExpiry(entry)) continue;
        const leftMs = Math.min(entry.expiresAtMs - message.wallMs, ttlMsMax);
        entry.expiresAtMs = Math.max(1, Math.floor(wall()) + leftMs);
      }
      return message;
    },
  };
}

function entriesIn({ kind }: TableMessage): readonly Entry[] {
  if (kind?.$case === "nearby") return kind.value.entry ? [kind.value.entry] : [];
  return kind && "entries" in kind.value ? kind.value.entries : [];
}
