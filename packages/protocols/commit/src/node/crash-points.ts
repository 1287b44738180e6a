import type { Host } from "@coterie/node-kit";
import type { Channel, NodeId } from "@coterie/ports";
import type { Message } from "../gen/commit.ts";

/**
 * Names a crash point for every message that is sent or received, so that simulations can crash the node exactly there:
 * `commit:send-prepare`, `commit:sent-prepare`, `commit:hear-prepare`. Messages that a node sends to itself are delivered
 * without encoding.
 */
export function withCrashPoints(host: Host, channel: Channel<Message>): Channel<Message> {
  let receiveOwn = (_from: NodeId, _message: Message): void => {};
  return {
    name: channel.name,
    send(to, message) {
      host.reach(`commit:send-${message.kind?.$case}`);
      const isOwn = to === host.id;
      if (isOwn) queueMicrotask(() => receiveOwn(to, message));
      const taken = isOwn || channel.send(to, message);
      host.reach(`commit:sent-${message.kind?.$case}`);
      return taken;
    },
    receive(receiver) {
      receiveOwn = (from, message) => {
        host.reach(`commit:hear-${message.kind?.$case}`);
        receiver(from, message);
      };
      return channel.receive(receiveOwn);
    },
    drained: (to) => channel.drained(to),
    [Symbol.dispose]: () => channel[Symbol.dispose](),
  };
}
