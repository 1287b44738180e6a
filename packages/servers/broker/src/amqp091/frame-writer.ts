import type { Socket } from "node:net";
import { type Arguments, type MethodName, methodId, writeMethod } from "../amqp/methods.ts";
import { Writer } from "../amqp/writer.ts";
import { type Content, costOf } from "../core/model.ts";
import { frameEnd, frameOverhead, frameType } from "./frames.ts";

/** Sent deliveries are reported to the log whenever they amount to this many bytes. */
const reportBytes = 1_048_576;

/** Publishes of one channel that are confirmed, but whose confirms have not been written to the client yet. */
interface Confirmed {
  last: number;
  count: number;
}

/** Writes frames to a client. All frames of one turn of the event loop are sent together. */
export class FrameWriter {
  frameMax = 131_072;
  readonly #socket: Socket;
  readonly #drained: (bytes: number) => void;
  readonly #writer: Writer = new Writer();
  readonly #confirmed: Map<number, Confirmed> = new Map();
  #isScheduled = false;
  /** Bytes of deliveries: `#cost` in the buffer, and `#left` sent since the last report to the log. */
  #cost = 0;
  #left = 0;

  constructor(socket: Socket, drained: (bytes: number) => void) {
    this.#socket = socket;
    this.#drained = drained;
  }

  method<Name extends MethodName>(
    channel: number,
    name: Name,
    args: Arguments<Name>,
    content?: Content,
  ): void {
    // A client ignores the confirms that follow the end of its connection.
    if (channel === 0) this.#writeAllConfirms();
    else if (this.#confirmed.size > 0) this.#writeConfirms(channel);
    this.#frame(frameType.method, channel, () => writeMethod(this.#writer, name, args));
    if (content !== undefined) this.#content(channel, name, content);
    if (name === "basic.deliver") this.#cost += costOf(content!);
    this.#scheduleFlush();
  }

  heartbeat(): void {
    this.#frame(frameType.heartbeat, 0, () => {});
    this.#scheduleFlush();
  }

  #frame(type: number, channel: number, write: () => void): void {
    const writer = this.#writer;
    writer.u8(type);
    writer.u16(channel);
    writer.measured(write);
    writer.u8(frameEnd);
  }

  #content(channel: number, name: MethodName, { properties, body }: Content): void {
    const writer = this.#writer;
    this.#frame(frameType.header, channel, () => {
      writer.u16(methodId(name) >>> 16);
      writer.u16(0);
      writer.u64(body.length);
      writer.raw(properties);
    });
    const most = this.frameMax - frameOverhead;
    for (let at = 0; at < body.length; at += most)
      this.#frame(frameType.body, channel, () => writer.raw(body.subarray(at, at + most)));
  }

  /** Consecutive confirms are combined into one `basic.ack`. */
  confirm(channel: number, published: number): void {
    const confirmed = this.#confirmed.get(channel);
    if (confirmed === undefined) this.#confirmed.set(channel, { last: published, count: 1 });
    else {
      confirmed.last = published;
      confirmed.count++;
    }
    this.#scheduleFlush();
  }

  #writeAllConfirms(): void {
    for (const channel of [...this.#confirmed.keys()]) this.#writeConfirms(channel);
  }

  #writeConfirms(channel: number): void {
    const confirmed = this.#confirmed.get(channel);
    if (confirmed === undefined) return;
    this.#confirmed.delete(channel);
    this.method(channel, "basic.ack", { tag: confirmed.last, multiple: confirmed.count > 1 });
  }

  #scheduleFlush(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => this.flush());
  }

  flush(): void {
    this.#writeAllConfirms();
    this.#isScheduled = false;
    const cost = this.#cost;
    this.#cost = 0;
    const bytes = this.#writer.finish();
    if (bytes.length === 0 || this.#socket.destroyed || this.#socket.writableEnded) return;
    if (cost === 0) return void this.#socket.write(bytes);
    this.#socket.write(bytes, () => this.#sent(cost));
  }

  #sent(cost: number): void {
    this.#left += cost;
    if (this.#left < reportBytes) return;
    this.#drained(this.#left);
    this.#left = 0;
  }
}
