import { BusyError } from "@coterie/log-engine";
import { remoteLimits } from "./frames.ts";
import { Queue } from "./queue.ts";

/** The options that decide when a call is sent. */
interface Urgency {
  readonly isUrgent?: boolean;
  readonly isPoll?: boolean;
}

export interface OpenCall<Options extends Urgency> {
  readonly number: number;
  readonly value: Uint8Array;
  readonly deadline: number;
  readonly options: Options;
  /** Whether the current connection has the call. */
  isSent: boolean;
  /** How often the call was sent. */
  sendings: number;
  sentAt: number;
}

/** The calls that a client may keep open, and their size. */
const countMax = 1_000_000;
const bytesMax = 512 * 1024 * 1024;
const numberMax = 0xffff_fffe;

/** The calls that wait for an answer, and the window of those that are sent. Polls and urgent calls are outside the window. */
export class OpenCalls<Options extends Urgency> {
  /** In the order in which they were made. */
  readonly #all: Map<number, OpenCall<Options>> = new Map();
  #first: Queue<OpenCall<Options>> = new Queue();
  #others: Queue<OpenCall<Options>> = new Queue();
  #number = 0;
  #bytes = 0;
  /** The calls that are sent, without the polls. */
  #sent = 0;
  sentBytes = 0;

  /** Whether the gateway should answer a call soon. */
  get awaitsAnswer(): boolean {
    return this.#sent > 0;
  }

  get(number: number): OpenCall<Options> | undefined {
    return this.#all.get(number);
  }

  all(): OpenCall<Options>[] {
    return [...this.#all.values()];
  }

  /** Throws `BusyError`. */
  add(value: Uint8Array, deadline: number, options: Options): OpenCall<Options> {
    if (!options.isUrgent && (this.#all.size >= countMax || this.#bytes + value.length > bytesMax))
      throw new BusyError(`${this.#all.size} calls of this client wait for the cluster.`);
    do this.#number = (this.#number % numberMax) + 1;
    while (this.#all.has(this.#number));
    const call = { number: this.#number, value, deadline, options, isSent: false, sendings: 0, sentAt: 0 };
    this.#all.set(call.number, call);
    this.#bytes += value.length;
    this.sendAgain(call);
    return call;
  }

  /** Marks the next call that may be sent as sent, and returns it. */
  nextToSend(now: number): OpenCall<Options> | undefined {
    const hasRoom = this.#sent < remoteLimits.window && this.sentBytes < remoteLimits.windowBytes;
    for (;;) {
      const call = this.#first.take() ?? (hasRoom ? this.#others.take() : undefined);
      if (call === undefined) return undefined;
      if (this.#all.get(call.number) !== call) continue;
      call.sendings++;
      call.sentAt = now;
      this.#mark(call, true);
      return call;
    }
  }

  sendAgain(call: OpenCall<Options>): void {
    this.#mark(call, false);
    (call.options.isPoll || call.options.isUrgent ? this.#first : this.#others).add(call);
  }

  sendAllAgain(): void {
    this.#first = new Queue();
    this.#others = new Queue();
    for (const call of this.#all.values()) this.sendAgain(call);
  }

  delete(call: OpenCall<Options>): void {
    this.#mark(call, false);
    this.#all.delete(call.number);
    this.#bytes -= call.value.length;
  }

  #mark(call: OpenCall<Options>, isSent: boolean): void {
    const change = call.options.isPoll ? 0 : Number(isSent) - Number(call.isSent);
    call.isSent = isSent;
    this.#sent += change;
    this.sentBytes += change * call.value.length;
  }
}
