import * as fc from "fast-check";
import { ManualClock } from "./manual-clock.ts";

export const step = (name, fields = {}) => fc.record({ name: fc.constant(name), ...fields });

/** Steps of a network without faults, and its faults. Each names a method of `HandNetwork`. */
export const flow = step("deliver", { count: fc.integer({ min: 1, max: 8 }) });
export const time = step("pass", { ms: fc.constantFrom(1, 30, 100, 350) });
export const fault = fc.oneof(step("lose", { which: fc.nat() }), step("delay"), step("clog"));

export async function settled(): Promise<void> {
  await new Promise(setImmediate);
}

/** A network in this process, whose messages arrive when the test says. */
export class HandNetwork {
  readonly clock = new ManualClock();
  flying = [];
  /** Every message that a node has tried to send. */
  readonly sent = [];
  /** Whether `send` refuses messages, as it does when an outbox is full. */
  isClogged = false;
  hadFault = false;
  #receivers = new Map();
  #drained = Promise.withResolvers();

  constructor(origin: number) {
    this.clock.pass(origin);
  }

  host(id: string) {
    const open = (_name, codec) => ({
      send: (to, message) => {
        this.sent.push({ from: id, message });
        if (!this.isClogged) this.flying.push({ from: id, to, codec, bytes: codec.encode(message).finish() });
        return !this.isClogged;
      },
      receive: (receiver) => this.#receivers.set(id, receiver),
      drained: async () => this.isClogged && this.#drained.promise,
      [Symbol.dispose]: () => this.#receivers.delete(id),
    });
    return { transport: { id, open }, clock: this.clock };
  }

  deliver({ count }) {
    for (const { from, to, codec, bytes } of this.flying.splice(0, count))
      this.#receivers.get(to)?.(from, codec.decode(bytes));
  }

  pass({ ms }) {
    this.hadFault ||= this.flying.length > 0;
    this.clock.pass(ms);
  }

  lose({ which }) {
    this.hadFault = true;
    this.flying.splice(which % this.flying.length, 1);
  }

  delay() {
    this.hadFault = true;
    this.flying.push(...this.flying.splice(0, 1));
  }

  clog() {
    this.hadFault = true;
    this.isClogged = !this.isClogged;
    this.#drained.resolve();
    this.#drained = Promise.withResolvers();
  }

  /** Delivers messages until none is left. */
  async calm(): Promise<void> {
    if (this.isClogged) this.clog();
    do {
      this.deliver({ count: Infinity });
      await settled();
    } while (this.flying.length > 0);
  }
}
