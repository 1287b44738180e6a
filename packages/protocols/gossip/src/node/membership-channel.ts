import type { Channel, NodeId, Transport } from "@coterie/host";
import { isBulk } from "../core/membership/record-sync.ts";
import { Message } from "../gen/membership.ts";

/**
 * One membership channel over two lanes. Messages with many records use the bulk lane, so that they never delay a ping. Both
 * lanes are droppable: when an outbox is full, messages are dropped, and the protocol sends their content again.
 */
export function openMembershipChannel(transport: Transport): Channel<Message> {
  const control = transport.open("membership", Message, { lane: "control", droppable: true });
  const bulk = transport.open("membership/pages", Message, { lane: "bulk", droppable: true });
  return {
    name: control.name,
    send: (to: NodeId, message: Message) =>
      (isBulk(message.kind) || message.kind?.$case === "answer" ? bulk : control).send(to, message),
    receive(receiver) {
      control.receive(receiver);
      bulk.receive(receiver);
    },
    drained: (to: NodeId) => control.drained(to),
    [Symbol.dispose]() {
      control[Symbol.dispose]();
      bulk[Symbol.dispose]();
    },
  };
}
