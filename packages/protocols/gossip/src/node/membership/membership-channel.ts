import type { Channel, NodeId, Transport } from "@coterie/ports";
import { bulkBytes, isBulk } from "../../core/membership/record-sync.ts";
import { eventBytes } from "../../core/membership/user-events.ts";
import { Message } from "../../gen/membership.ts";

const urgentUpkeep = { urgent: true, upkeep: true } as const;
const upkeep = { upkeep: true } as const;
/** Smaller messages are not worth a connection of the bulk lane. */
const bulkBytesMin = 700;

function isData({ kind, records, events }: Message): boolean {
  if (kind === undefined)
    return records.length === 0 && events.reduce((sum, event) => sum + eventBytes(event), 0) >= bulkBytesMin;
  return bulkBytes(kind) >= bulkBytesMin || kind.$case === "answer";
}

/**
 * One membership channel over two lanes. Messages with many records or events use the bulk lane, so that they never delay a ping. Both
 * lanes are droppable: when an outbox is full, messages are dropped, and the protocol sends their content again. All messages are
 * upkeep, except for batches of events and answers to queries.
 */
export function openMembershipChannel(transport: Transport): Channel<Message> {
  const control = transport.open("membership", Message, { lane: "control", droppable: true });
  const bulk = transport.open("membership/pages", Message, { lane: "bulk", droppable: true });
  return {
    name: control.name,
    send: (to: NodeId, message: Message) =>
      isData(message)
        ? bulk.send(to, message, isBulk(message.kind) ? upkeep : undefined)
        : control.send(to, message, urgentUpkeep),
    receive(receiver) {
      for (const lane of [control, bulk]) lane.receive(receiver);
    },
    drained: (to: NodeId) => control.drained(to),
    [Symbol.dispose]() {
      control[Symbol.dispose]();
      bulk[Symbol.dispose]();
    },
  };
}
