import { Fifo } from "../values/fifo.ts";

/** What a group may send in one turn. It saves up over several turns for a larger message. */
const turnBytes = 4_096;

export interface Entry<Message> {
  readonly message: Message;
  readonly group: string | undefined;
  readonly bytes: number;
  readonly heldAt: number;
  next: Entry<Message> | undefined;
}

/** The messages of one group, as a list that is never empty. */
interface Queue<Message> {
  first: Entry<Message>;
  last: Entry<Message>;
  bytes: number;
  creditBytes: number;
}

/** Each group keeps its order. Groups take turns by bytes (deficit round robin), so large messages gain no larger share. */
export class FairQueue<Message> {
  readonly #queues: Map<string | undefined, Queue<Message>> = new Map();
  readonly #turns: Fifo<Queue<Message>> = new Fifo();
  bytes = 0;

  bytesOf(group: string | undefined): number {
    return this.#queues.get(group)?.bytes ?? 0;
  }

  push(entry: Entry<Message>): void {
    this.bytes += entry.bytes;
    const queue = this.#queues.get(entry.group);
    if (queue === undefined) {
      const begun = { first: entry, last: entry, bytes: entry.bytes, creditBytes: turnBytes };
      this.#queues.set(entry.group, begun);
      this.#turns.push(begun);
    } else {
      queue.last.next = entry;
      queue.last = entry;
      queue.bytes += entry.bytes;
    }
  }

  /** Yields the entries in turns. An entry is removed once the loop asks for the next one, so a loop that ends early keeps it. */
  *take(): Generator<Entry<Message>> {
    for (let queue = this.#turns.first; queue; queue = this.#turns.first) {
      const entry = queue.first;
      if (queue.creditBytes < entry.bytes) {
        queue.creditBytes += turnBytes;
        this.#turns.push(this.#turns.shift()!);
        continue;
      }
      yield entry;
      this.bytes -= entry.bytes;
      queue.bytes -= entry.bytes;
      queue.creditBytes -= entry.bytes;
      if (entry.next) queue.first = entry.next;
      else this.#queues.delete(this.#turns.shift()!.first.group);
    }
  }

  /** The entry that has waited longest. The queue must not be empty. */
  oldest(): Entry<Message> {
    return [...this.#turns].reduce((one, other) => (other.first.heldAt < one.first.heldAt ? other : one))
      .first;
  }
}
