import { allowingForLinks, type Host } from "@coterie/node-kit";
import type { Channel, NodeId } from "@coterie/ports";

const partnersMax = 64;
const measureEveryMs = 1_000;

/** The nodes that have lately taken part in this node's transactions, or have asked it to. */
export class Partners {
  readonly #host: Host;
  readonly #ids = new Set<NodeId>();
  #roundTripMs = 0;
  #measureAt = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns a channel that notes the peers of its messages. */
  watching<Message>(channel: Channel<Message>): Channel<Message> {
    return {
      name: channel.name,
      send: (to, message) => {
        this.#add(to);
        return channel.send(to, message);
      },
      receive: (receiver) =>
        channel.receive((from, message) => {
          this.#add(from);
          receiver(from, message);
        }),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  }

  #add(id: NodeId): void {
    if (this.#ids.has(id)) return;
    if (this.#ids.size >= partnersMax) this.#ids.delete(this.#ids.values().next().value!);
    this.#ids.add(id);
    this.#measureAt = 0;
  }

  /** The longest round trip to any of them. */
  get roundTripMs(): number {
    const { clock, transport } = this.#host;
    if (clock.now() >= this.#measureAt) {
      this.#measureAt = clock.now() + measureEveryMs;
      this.#roundTripMs = allowingForLinks(transport, this.#ids, 0, 1);
    }
    return this.#roundTripMs;
  }
}
