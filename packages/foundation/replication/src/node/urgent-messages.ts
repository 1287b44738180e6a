import { urgent } from "@coterie/log-engine/internal";
import type { Channel } from "@coterie/ports";
import type { MessageBody } from "../consensus-protocol.ts";
import type { LeaderMessage } from "../core/replication-state.ts";

type Commands = readonly { readonly data: Uint8Array }[];

/** The overhead of an entry or a proposal, in bytes. */
const overheadBytes = 48;

/** The entries or proposals in a message. Undefined if its kind never has any. */
function commandsIn({ body }: LeaderMessage<MessageBody>): Commands | undefined {
  const value = body?.value as { readonly entries?: Commands; readonly proposals?: Commands } | undefined;
  return value?.entries ?? value?.proposals;
}

/** Roughly the size of a message's payload. */
export function weighMessage(message: LeaderMessage<MessageBody>): number {
  let bytes = 0;
  for (const { data } of commandsIn(message) ?? []) bytes += data.length + overheadBytes;
  return bytes;
}

/**
 * Returns a channel on which heartbeats, votes, reads and responses overtake commands. A request with an empty list of commands
 * keeps its place, because it asks whether the requests before it have arrived.
 */
export function withUrgentMessages<Message extends LeaderMessage<MessageBody>>(
  channel: Channel<Message>,
): Channel<Message> {
  return {
    name: channel.name,
    send: (to, message) => channel.send(to, message, commandsIn(message) ? undefined : urgent),
    receive: (receiver) => channel.receive(receiver),
    drained: (to) => channel.drained(to),
    [Symbol.dispose]: () => channel[Symbol.dispose](),
  };
}
