import type { Host } from "@coterie/node-kit";
import type { Channel, NodeId } from "@coterie/ports";
import { otherAcceptorsOf } from "../core/paxos-commit/acceptor-lists.ts";
import type { Message } from "../gen/commit.ts";

const repeatMs = 600_000;

/** Says why the core ignores the messages of a node that has other acceptors. */
export class OtherAcceptors {
  readonly #host: Host;
  readonly #own: readonly NodeId[];
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host, own: readonly NodeId[]) {
    this.#host = host;
    this.#own = own;
  }

  /** Returns a channel that compares the lists in the messages that it receives. */
  watching(channel: Channel<Message>): Channel<Message> {
    return {
      name: channel.name,
      send: (to, message) => channel.send(to, message),
      receive: (receiver) =>
        channel.receive((from, message) => {
          const members = otherAcceptorsOf(message, this.#own);
          if (members !== undefined) this.#warn(from, members);
          receiver(from, message);
        }),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  }

  #warn(from: NodeId, members: readonly NodeId[]): void {
    const now = this.#host.clock.now();
    if (now < this.#warnedAt + repeatMs) return;
    this.#warnedAt = now;
    this.#host.warn(
      `Node ${this.#host.id} has the acceptors [${this.#own.join(", ")}], but node ${from} has [${members.join(", ")}]. They take no part in each other's transactions. Give all nodes the same acceptors.`,
    );
  }
}
