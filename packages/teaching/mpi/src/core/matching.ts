/** The messages that a receive accepts. `null` accepts any source or tag. */
export interface Wanted {
  readonly context: string;
  readonly source: number | null;
  readonly tag: number | null;
}

export interface Offered {
  readonly context: string;
  readonly source: number;
  readonly tag: number;
}

function matches(wanted: Wanted, offered: Offered): boolean {
  return (
    wanted.context === offered.context &&
    (wanted.source === null || wanted.source === offered.source) &&
    (wanted.tag === null || wanted.tag === offered.tag)
  );
}

/**
 * Matches receives and messages by MPI's rule: a message goes to the matching receive that was posted first, and a receive gets
 * the matching message that arrived first. So messages from one sender that match the same receive never overtake each other.
 */
export class Matching<Receive extends Wanted, Message extends Offered> {
  readonly posted: Receive[] = [];
  readonly #arrived: Message[] = [];

  /** Returns the receive for this message; undefined if the message has to wait. */
  arrive(message: Message): Receive | undefined {
    const at = this.posted.findIndex((receive) => matches(receive, message));
    if (at >= 0) return this.posted.splice(at, 1)[0];
    this.#arrived.push(message);
    return undefined;
  }

  /** Returns the message for this receive; undefined if the receive has to wait. */
  post(receive: Receive): Message | undefined {
    const at = this.#arrived.findIndex((message) => matches(receive, message));
    if (at >= 0) return this.#arrived.splice(at, 1)[0];
    this.posted.push(receive);
    return undefined;
  }

  /** Returns the message that a receive would get, without removing the message. */
  look(wanted: Wanted): Message | undefined {
    return this.#arrived.find((message) => matches(wanted, message));
  }

  /** Cancels a receive. Returns false if it already has a message. */
  cancel(receive: Receive): boolean {
    const at = this.posted.indexOf(receive);
    if (at >= 0) this.posted.splice(at, 1);
    return at >= 0;
  }
}
