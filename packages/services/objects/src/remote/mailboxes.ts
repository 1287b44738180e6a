import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import type { Caller } from "@coterie/service-kit/internal/gateway";
import { clientAddress } from "../core/addresses.ts";
import type { Message } from "../core/calls/messages.ts";
import { type Clients, placeMs } from "../node/calls/relay.ts";
import type { Letter } from "./protocol.ts";

// Lengths are in UTF-16 code units. A message that does not fit is dropped, and its caller repeats the call.
const boxLengthMax = 16 * 1024 * 1024;
const allLengthMax = 128 * 1024 * 1024;
const batchLengthMax = 256 * 1024;
/** Counts for the fields that every message has. */
const letterLength = 512;

interface Mailbox {
  readonly caller: Caller;
  readonly letters: Letter[];
  readonly arrivals: ChangeWaiter;
  length: number;
  heardAt: number;
  /** Counts the polls. Only the latest one waits. */
  polls: number;
}

function lengthOf(message: Message): number {
  const texts =
    message.kind === "call"
      ? [...message.values, ...message.chain]
      : "outcome" in message
        ? [message.outcome]
        : [];
  return texts.reduce((sum, text) => sum + text.length + 8, letterLength);
}

/** The messages that wait for the clients of this node. A mailbox ends with its connection. */
export class Mailboxes implements Clients {
  readonly #clock: Clock;
  readonly #boxes: Map<string, Mailbox> = new Map();
  #length = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A connection may be dead without having ended. Its client then takes no messages. */
  deliver(from: string, to: string, message: Message): boolean {
    const box = this.#boxes.get(to);
    if (box === undefined) return false;
    const isHere = box.arrivals.size > 0 || this.#clock.now() - box.heardAt < placeMs;
    const length = lengthOf(message);
    const fits = box.length + length <= boxLengthMax && this.#length + length <= allLengthMax;
    // Clients that take no messages must not fill the room of the others.
    if (fits || box.letters.length === 0) {
      box.letters.push([from, message]);
      this.#count(box, length);
      box.arrivals.onChange();
    }
    return isHere;
  }

  /** Waits for messages, and removes a batch of them. */
  async take(caller: Caller, signal: AbortSignal): Promise<Letter[]> {
    const box = this.open(caller);
    const poll = ++box.polls;
    const isOver = (): boolean => signal.aborted || box.polls !== poll;
    box.arrivals.onChange();
    while (box.letters.length === 0 && !isOver()) await box.arrivals.next([signal]);
    if (isOver()) return [];
    box.heardAt = this.#clock.now();
    let [count, length] = [0, 0];
    while (count < box.letters.length && length < batchLengthMax)
      length += lengthOf(box.letters[count++]![1]);
    this.#count(box, -length);
    return box.letters.splice(0, count);
  }

  open(caller: Caller): Mailbox {
    caller.closed.throwIfAborted();
    const address = clientAddress(caller.id);
    const earlier = this.#boxes.get(address);
    if (earlier?.caller === caller) return earlier;
    const arrivals = new ChangeWaiter(this.#clock);
    const box: Mailbox = { caller, letters: [], arrivals, length: 0, polls: 0, heardAt: this.#clock.now() };
    this.#boxes.set(address, box);
    caller.closed.addEventListener("abort", () => {
      box.letters.length = 0;
      this.#count(box, -box.length);
      if (this.#boxes.get(address) === box) this.#boxes.delete(address);
    });
    return box;
  }

  #count(box: Mailbox, length: number): void {
    box.length += length;
    this.#length += length;
  }
}
