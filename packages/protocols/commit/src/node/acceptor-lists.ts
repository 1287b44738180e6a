import type { Channel, Host, NodeId } from "@coterie/host";
import { arbiterOf, type TransactionId } from "../core/transaction-id.ts";
import type { Membership, Message } from "../gen/commit.ts";

const repeatMs = 600_000;

/** Warns if a transaction of Paxos Commit has other acceptors than this node, because their majorities need not overlap. */
export class AcceptorLists {
  readonly #host: Host;
  readonly #own: readonly NodeId[];
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host, own: readonly NodeId[], stored: Iterable<Membership>) {
    this.#host = host;
    this.#own = own;
    for (const { transaction, members, decided } of stored) if (!decided) this.#compare(transaction, members);
  }

  /** Returns a channel that compares the lists in the messages that it receives. */
  watching(channel: Channel<Message>): Channel<Message> {
    return {
      name: channel.name,
      send: (to, message) => channel.send(to, message),
      receive: (receiver) =>
        channel.receive((from, message) => {
          const value = message.kind?.value;
          if (typeof value === "object" && "members" in value)
            this.#compare(message.transaction, value.members, from);
          receiver(from, message);
        }),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  }

  #compare(id: TransactionId, members: readonly NodeId[], from?: NodeId): void {
    const own = this.#own;
    if (members.length === 0 || arbiterOf(id) !== "acceptors") return;
    if (members.length === own.length && members.every((member) => own.includes(member))) return;
    const now = this.#host.clock.now();
    if (now < this.#warnedAt + repeatMs) return;
    this.#warnedAt = now;
    const other = from === undefined ? `its unfinished transaction ${id}` : `node ${from}`;
    this.#host.warn(
      `Node ${this.#host.id} has the acceptors [${own.join(", ")}], but ${other} has [${members.join(", ")}]. After a failure, a transaction can commit at only some of its participants. Give all nodes the same acceptors, and change them only while no transaction is unfinished.`,
    );
  }
}
