import { setImmediate as turn } from "node:timers/promises";
import { readLinkFrame } from "../../src/wire/link-frame.ts";
import { arrived, HandSockets } from "./hand-sockets.ts";

/** All connections share one bottleneck with an endless queue, as behind a router with a large buffer. */
export class NarrowSockets extends HandSockets {
  keepsTexts = false;
  mbit = 10;
  roundTripMs = 20;
  /** Changes the replies, to imitate another kind of peer. */
  rewrite = (reply) => reply;
  #queue = [];
  #travelling = [];

  /** Lets time pass in steps, and calls `each` before every step. */
  async run(ms, each = () => {}, stepMs = 5) {
    for (let left = ms; left > 0; left -= stepMs) {
      each();
      await turn();
      for (const wire of this.wires) {
        for (const parts of wire.out.splice(0))
          this.#queue.push({
            wire,
            parts,
            done: 0,
            length: parts.reduce((sum, { length }) => sum + length, 0),
          });
        for (const reply of wire.back.splice(0))
          this.#travel(wire, () => {
            const message = this.rewrite(readLinkFrame(reply));
            if (message) wire.user.received(message);
          });
      }
      this.#transmit(125 * this.mbit * stepMs);
      this.clock.pass(stepMs);
      while (this.#travelling[0]?.at <= this.clock.now()) {
        const { wire, arrive } = this.#travelling.shift();
        if (!wire.isClosed) await arrive();
      }
    }
  }

  #transmit(bytes) {
    for (let left = bytes; left > 0 && this.#queue.length > 0; ) {
      const [message] = this.#queue;
      const { wire, parts, length } = message;
      const done = Math.min(length, message.done + Math.ceil(left));
      left -= done - message.done;
      message.done = done;
      if (done < length) return this.#travel(wire, () => wire.router.arriving(wire.route, done));
      this.#queue.shift();
      this.#travel(wire, () =>
        wire.router.receiver(wire.route, arrived(parts[0]), parts.slice(1).map(arrived)),
      );
    }
  }

  #travel(wire, arrive) {
    this.#travelling.push({ at: this.clock.now() + this.roundTripMs / 2, wire, arrive });
  }
}
