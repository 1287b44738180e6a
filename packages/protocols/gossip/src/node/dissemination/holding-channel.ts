import type { Channel, Clock, Codec, NodeId } from "@coterie/host";
import { isStalled, type Links } from "../../core/links.ts";

/** The limit for each peer. Messages for different peers share their payloads. */
const heldBytesMax = 128 * 2 ** 20;
/** The memory of a held message besides its content. */
const overheadBytes = 128;

interface Held<Message> {
  readonly messages: { readonly message: Message; readonly bytes: number }[];
  bytes: number;
  readonly since: number;
}

/** Holds the messages that a running peer's full outbox rejects, because flooding and trees do not send them again. */
export class HoldingChannel<Message> implements Channel<Message> {
  readonly name: string;
  readonly #channel: Channel<Message>;
  readonly #codec: Codec<Message>;
  readonly #links: Links;
  readonly #clock: Clock;
  readonly #held: Map<NodeId, Held<Message>> = new Map();

  constructor(channel: Channel<Message>, codec: Codec<Message>, links: Links, clock: Clock) {
    this.name = channel.name;
    this.#channel = channel;
    this.#codec = codec;
    this.#links = links;
    this.#clock = clock;
  }

  /** The most that is held for one running peer. */
  get heldBytes(): number {
    let most = 0;
    for (const [to, { bytes, since }] of this.#held)
      if (this.#isDraining(to, since)) most = Math.max(most, bytes);
    return most;
  }

  send(to: NodeId, message: Message): boolean {
    let held = this.#held.get(to);
    if (held === undefined) {
      if (this.#channel.send(to, message)) return true;
      const since = this.#clock.now();
      if (!this.#isDraining(to, since)) return false;
      held = { messages: [], bytes: 0, since };
      this.#held.set(to, held);
      void this.#sendHeld(to, held);
    } else if (held.bytes >= heldBytesMax || !this.#isDraining(to, held.since))
      // The transport counts the message if it drops it.
      return this.#channel.send(to, message);
    const bytes = this.#codec.encode(message).finish().length + overheadBytes;
    held.messages.push({ message, bytes });
    held.bytes += bytes;
    return true;
  }

  #isDraining(to: NodeId, since: number): boolean {
    const link = this.#links(to);
    return link !== undefined && link.queuedBytes > 0 && !isStalled(link, this.#clock.now() - since);
  }

  async #sendHeld(to: NodeId, held: Held<Message>): Promise<void> {
    do {
      await this.#channel.drained(to).catch(() => {});
      if (this.#held.get(to) !== held) return;
      // If an outbox with room rejects the first message, waiting would not help it.
      const rejected = held.messages.findIndex(({ message }, i) => !this.#channel.send(to, message) && i > 0);
      for (const { bytes } of held.messages.splice(0, rejected < 0 ? held.messages.length : rejected))
        held.bytes -= bytes;
    } while (held.messages.length > 0);
    this.#held.delete(to);
  }

  receive(receiver: (from: NodeId, message: Message) => void): void {
    this.#channel.receive(receiver);
  }

  drained(to: NodeId): Promise<void> {
    return this.#channel.drained(to);
  }

  [Symbol.dispose](): void {
    this.#held.clear();
    this.#channel[Symbol.dispose]();
  }
}
