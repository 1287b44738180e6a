import { channelId } from "@coterie/node-kit/wire";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { Window } from "../../src/link/window.ts";
import { Counters } from "../../src/metrics.ts";
import { Outbox, outboxLimits } from "../../src/outbox/outbox.ts";
import { text } from "../support/text.ts";

const channel = {
  name: "c",
  id: channelId("c"),
  codec: text,
  lane: "bulk",
  droppable: false,
  lend: false,
} as const;
const limits = { bytes: 4 * 1024 * 1024, frames: 2_048 };

/** A link without a socket. The peer has received some frames, and ZeroMQ may still read the memory of all others. */
class Line {
  readonly outbox = new Outbox(outboxLimits({ outboxBytesMax: 32 * 1024 * 1024 }));
  readonly buffers = new Set<ArrayBufferLike>();
  frames = 0;
  #window = new Window(limits);
  #records = 0;
  /** Frames in flight, and their contents when they were sent. */
  #away: { bytes: Buffer; said: Buffer }[] = [];
  /** Frames of broken connections. */
  #lost: { bytes: Buffer; said: Buffer }[] = [];

  send(count: number, length: number): void {
    for (let i = 0; i < count; i++)
      this.outbox.push(channel, String(this.#records++).padEnd(length, "."), new Counters());
    for (let frame = this.outbox.take(); frame !== undefined; frame = this.outbox.take()) {
      this.frames++;
      this.buffers.add(frame.bytes.buffer);
      this.#away.push({ bytes: frame.bytes, said: Buffer.from(frame.bytes) });
      this.#window.sent(frame.bytes.length, 0, frame.filled);
    }
    this.#window.asked(0);
  }

  answer(): void {
    if (this.#window.askedAt === undefined) return;
    this.outbox.reuse(this.#window.answered(0));
    this.#away = this.#away.slice(this.#away.length - this.#window.frames);
  }

  breakOff(): void {
    this.#lost.push(...this.#away);
    this.#away = [];
    this.#window = new Window(limits);
  }

  get untouched(): boolean {
    return [...this.#away, ...this.#lost].every(({ bytes, said }) => bytes.equals(said));
  }
}

test("memory is reused once the peer has its content", (t) => {
  const line = new Line();
  for (let i = 0; i < 200; i++) {
    line.send(100, 5_000);
    line.answer();
  }
  t.true(line.frames > 1_000);
  t.true(line.buffers.size < 10, `${line.buffers.size} buffers`);
});

test("no frame changes before the peer has received it, even if connections break", async (t) => {
  const sent = fc.record({
    count: fc.integer({ min: 1, max: 60 }),
    length: fc.constantFrom(1_000, 30_000, 50_000),
  });
  const step = fc.oneof(
    { weight: 4, arbitrary: sent },
    { weight: 4, arbitrary: fc.constant("answer" as const) },
    { weight: 1, arbitrary: fc.constant("break" as const) },
  );
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 20 }), (steps) => {
      const line = new Line();
      for (const one of steps) {
        if (one === "answer") line.answer();
        else if (one === "break") line.breakOff();
        else line.send(one.count, one.length);
      }
      return line.untouched;
    }),
    { numRuns: depth(30) },
  );
  t.pass();
});
