import { deadLetter } from "./dead-letters.ts";
import { markReady } from "./delivery/delivering.ts";
import type { Channel, Connection, Consumer, Node, Queue, UnackedMessage, Vhost } from "./model.ts";
import { replyAddressOf } from "./publishing/publishing.ts";
import type { Binding, Exchange } from "./routing/exchange.ts";
import type { State } from "./state.ts";

/** Why a message is requeued: after nack or reject, after `basic.recover`, or because its channel was closed. */
type RequeueReason = "nacked" | "recovered" | "closed";

/** Returns a message to its original position, or dead-letters a message that exceeds the delivery limit. */
export function requeueMessage(state: State, { queue, message }: UnackedMessage, how: RequeueReason): void {
  queue.unacked--;
  // A stream still has the message, and does not deliver it again.
  if (queue.isDeleted || queue.isStream) return;
  const isOld = state.rules === 0;
  const failures = message.failures + (isOld && how === "recovered" ? 0 : 1);
  if (failures > queue.settings.deliveryLimit && (!isOld || how === "nacked"))
    return deadLetter(state, queue, message, "delivery_limit");
  queue.requeue({ ...message, returns: message.returns + 1, failures });
  state.changedQueues.add(queue);
}

/** Removes a consumer but keeps its unacknowledged messages. An auto-delete queue is deleted with its last consumer. */
export function removeConsumer(state: State, consumer: Consumer): void {
  const { queue, channel, tag } = consumer;
  channel.consumers.delete(tag);
  if (queue === undefined) {
    const next = [...channel.consumers.values()].findLast((other) => other.queue === undefined);
    if (next === undefined) state.replyConsumers.delete(replyAddressOf(channel));
    else state.replyConsumers.set(replyAddressOf(channel), next);
  }
  if (queue === undefined || !queue.consumers.delete(consumer)) return;
  queue.readyConsumers.remove(consumer);
  queue.usedAt = state.time;
  state.changedQueues.add(queue);
  if (queue.active === consumer) {
    queue.active = undefined;
    chooseActive(state, queue);
  }
  if (queue.flags.autoDelete && queue.consumers.size === 0) deleteQueue(state, queue);
}

/** Selects the next active consumer of a queue with a single active consumer. */
export function chooseActive(state: State, queue: Queue): void {
  if (!queue.settings.singleActive || queue.active !== undefined) return;
  for (const consumer of queue.consumers)
    if (queue.active === undefined || consumer.priority > queue.active.priority) queue.active = consumer;
  if (queue.active !== undefined) markReady(state, queue.active);
}

/** Returns the number of messages that were deleted with the queue. */
export function deleteQueue(state: State, queue: Queue): number {
  queue.isDeleted = true;
  queue.vhost.queues.delete(queue.name);
  state.queuesWithFormat.delete(queue);
  queue.owner?.queues.delete(queue);
  state.unschedule(queue);
  for (const consumer of [...queue.consumers]) {
    const { channel, tag } = consumer;
    queue.consumers.delete(consumer);
    channel.consumers.delete(tag);
    if (channel.connection.hearsCancel)
      state.output.send(channel.connection, channel.number, "basic.cancel", { tag, nowait: true });
  }
  for (const binding of queue.incoming) unbind(queue.vhost, binding);
  return queue.clear();
}

/** An auto-delete exchange is deleted with its last binding. */
export function unbind(vhost: Vhost, binding: Binding): void {
  const { source, target } = binding;
  target.incoming.delete(binding);
  source.delete(binding);
  if (source.settings.autoDelete && source.bindings.size === 0) deleteExchange(vhost, source);
}

export function deleteExchange(vhost: Vhost, exchange: Exchange): void {
  vhost.exchanges.delete(exchange.name);
  // A binding from the exchange to itself is in both sets.
  for (const binding of new Set([...exchange.bindings, ...exchange.incoming])) {
    binding.source.delete(binding);
    binding.target.incoming.delete(binding);
    const { source } = binding;
    if (source !== exchange && source.settings.autoDelete && source.bindings.size === 0)
      deleteExchange(vhost, source);
  }
}

export function closeChannel(state: State, channel: Channel): void {
  channel.connection.channels.delete(channel.number);
  for (const consumer of [...channel.consumers.values()]) removeConsumer(state, consumer);
  // These requeues count towards the delivery limit, because a message may have crashed its consumer.
  for (const unacked of channel.unacked.values()) requeueMessage(state, unacked, "closed");
  channel.unacked.clear();
}

export function closeConnection(state: State, connection: Connection): void {
  connection.node.connections.delete(connection.number);
  state.mqtt.disconnected(connection, state.time);
  for (const channel of [...connection.channels.values()]) closeChannel(state, channel);
  for (const queue of [...connection.queues]) deleteQueue(state, queue);
}

/** Ends the connections of a node that has restarted or was lost. */
export function endNode(state: State, node: Node): void {
  node.isOver = true;
  for (const connection of [...node.connections.values()]) closeConnection(state, connection);
  // Clients of any other node may use what this node has declared.
  const hasOthers = [...state.nodes.values()].some(({ isOver }) => !isOver);
  if (state.rules < 4 || !hasOthers) deleteTransient(state, node);
  state.output.nodeEnded(node);
}

function deleteTransient(state: State, node: Node): void {
  for (const vhost of state.vhosts.values()) {
    for (const queue of [...vhost.queues.values()])
      if (queue.node === node.id && !queue.flags.durable) deleteQueue(state, queue);
    for (const exchange of [...vhost.exchanges.values()])
      if (exchange.node === node.id && !exchange.settings.durable && exchange.bindings.size === 0)
        deleteExchange(vhost, exchange);
  }
}
