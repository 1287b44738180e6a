import type { Channel, NodeId } from "@coterie/ports";

const pending = {};

/**
 * Waits for room, right after `send` has returned false. Resolves with false if the outbox had room all along. Waiting then
 * cannot help, because the peer is unknown or the transport is closed.
 */
export async function waitForRoom(channel: Pick<Channel<unknown>, "drained">, to: NodeId): Promise<boolean> {
  const room = channel.drained(to);
  // After repeated refusals, the transport's channels let the event loop run, and mark that promise.
  const isPause = (room as { readonly hadRoom?: true } | undefined)?.hadRoom;
  if ((await Promise.race([room, pending])) !== pending || isPause) return false;
  await room;
  return true;
}

/** Senders take turns, so only a custom channel whose `drained` always seems to wait reaches this limit. */
const waitsMax = 65_536;

/** Sends a message as soon as it fits. Resolves with false if it cannot be sent, or if `signal` has aborted in the meantime. */
export async function sendWhenRoom<Message>(
  channel: Channel<Message>,
  to: NodeId,
  message: Message,
  signal?: AbortSignal,
  wait: typeof waitForRoom = waitForRoom,
): Promise<boolean> {
  for (let waits = 0; !channel.send(to, message); waits++) {
    const wasFull = waits < waitsMax && (await wait(channel, to));
    if (signal?.aborted) return false;
    if (!wasFull) return channel.send(to, message);
  }
  return true;
}
