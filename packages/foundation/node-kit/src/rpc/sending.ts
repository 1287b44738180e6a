import type { Channel, NodeId, QueuedMessage, SendOptions, SendWatcher } from "@coterie/ports";

/** Sends one request and its repeats, and knows whether any of them may have left this node. */
export class Sending implements SendWatcher {
  #queued: QueuedMessage | undefined;
  #mayHaveLeft = false;
  /** Set if the transport has refused the request for its size. */
  excess: string | undefined;

  /** A repeat replaces a copy that still waits. */
  send<Message>(
    channel: Pick<Channel<Message>, "send">,
    to: NodeId,
    message: Message,
    options?: SendOptions,
  ): boolean {
    this.withdraw();
    const isTaken = channel.send(to, message, options ? { ...options, watcher: this } : { watcher: this });
    if (isTaken && this.#queued === undefined) this.#mayHaveLeft = true;
    return isTaken;
  }

  /** Takes back the copy that waits. Returns true if no copy can ever arrive. */
  withdraw(): boolean {
    if (this.#queued?.withdraw() === false) this.#mayHaveLeft = true;
    this.#queued = undefined;
    return !this.#mayHaveLeft;
  }

  queued(message: QueuedMessage): void {
    // A wrapper of the channel has duplicated the message.
    if (this.#queued !== undefined) this.#mayHaveLeft = true;
    this.#queued = message;
  }

  tooLarge(bytes: number, bytesMax: number): void {
    this.excess = excessText(bytes, bytesMax);
  }
}

export function excessText(bytes: number, bytesMax: number): string {
  return `too large, with ${bytes} bytes of at most ${bytesMax}. Use a stream, or raise recordBytesMax on both nodes`;
}
