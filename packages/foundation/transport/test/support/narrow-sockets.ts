import { setImmediate as turn } from "node:timers/promises";
import { readLinkFrame } from "../../src/wire/link-frame.ts";
import { arrived, HandSockets } from "./hand-sockets.ts";

/** What node "a" sends shares one bottleneck with an endless queue, as in a router with a large buffer. So does what it receives. */
export class NarrowSockets extends HandSockets {
  keepsTexts = false;
  mbit = 10;
  backMbit = 1_000;
  roundTripMs = 20;
  /** Changes the replies, to imitate another kind of peer. */
  rewrite = (reply) => reply;
  #out = [];
  #back = [];
  #travelling = [];

  /** Lets time pass in steps, and calls `each` before every step. */
  async run(ms, each = () => {}, stepMs = 5) {
    for (let left = ms; left > 0; left -= stepMs) {
      each();
      await turn();
      for (const wire of this.wires) this.#collect(wire);
      this.#transmit(this.#out, 125 * this.mbit * stepMs);
      this.#transmit(this.#back, 125 * this.backMbit * stepMs);
      this.clock.pass(stepMs);
      while (this.#travelling[0]?.at <= this.clock.now()) {
        const { wire, arrive } = this.#travelling.shift();
        if (!wire.isClosed) await arrive();
      }
    }
  }

  #collect(wire) {
    const [there, back] = wire.owner.id === "a" ? [this.#out, this.#back] : [this.#back, this.#out];
    for (const parts of wire.out.splice(0))
      there.push({
        wire,
        done: 0,
        length: parts.reduce((sum, { length }) => sum + length, 0),
        partly: (done) => wire.router.arriving(wire.route, done),
        arrive: () => wire.router.receiver(wire.route, arrived(parts[0]), parts.slice(1).map(arrived)),
      });
    for (const reply of wire.back.splice(0)) {
      const message = this.rewrite(readLinkFrame(reply));
      if (message)
        back.push({ wire, done: 0, length: reply.length, arrive: () => wire.user.received(message) });
    }
  }

  #transmit(queue, bytes) {
    for (let left = bytes; left > 0 && queue.length > 0;) {
      const [message] = queue;
      const done = Math.min(message.length, message.done + Math.ceil(left));
      left -= done - message.done;
      message.done = done;
      if (done < message.length) return this.#travel(message.wire, () => message.partly?.(done));
      this.#travel(message.wire, queue.shift().arrive);
    }
  }

  #travel(wire, arrive) {
    this.#travelling.push({ at: this.clock.now() + this.roundTripMs / 2, wire, arrive });
  }
}
