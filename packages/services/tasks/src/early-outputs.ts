import type { Host } from "@coterie/host";
import type { Delivery, Queues } from "@coterie/queue";
import { encodePooled, values } from "@coterie/state-machine";
import { bytesCodec, type Channel, ChannelInUseError } from "@coterie/transport";
import type { ReplyTo } from "./replies.ts";

/** The order of the fields is part of the protocol. */
type Copy = readonly [call: number, id: number, output: unknown];

const bytesMax = 16_384;
const copies = values<Copy>();

/**
 * Sends a copy of a small acknowledgement ahead to the caller's node, which then waits for one commit instead of two. A copy may be
 * lost, because the acknowledgement follows through the log.
 */
export class EarlyOutputs implements Disposable {
  onCopy: (...copy: Copy) => void = () => {};
  readonly #host: Host;
  readonly #queues: Queues;
  /** Undefined until it is needed. Null if other tasks of this host have it, or after disposing. */
  #channel: Channel<Uint8Array> | null | undefined;

  constructor(host: Host, queues: Queues) {
    this.#host = host;
    this.#queues = queues;
  }

  /** Returns whether copies can arrive. */
  open(): boolean {
    if (this.#channel !== undefined) return this.#channel !== null;
    try {
      const name = `tasks.early:${this.#queues.log.status().group}`;
      this.#channel = this.#host.transport.open(name, bytesCodec, { lane: "bulk" });
      this.#channel.receive((_, bytes) => this.onCopy(...copies.decode(bytes)));
    } catch (error) {
      if (!(error instanceof ChannelInUseError)) throw error;
      this.#channel = null;
    }
    return this.#channel !== null;
  }

  send({ epoch: node, call }: ReplyTo, message: Delivery, output: unknown): void {
    if (typeof node !== "string" || message.signal.aborted) return;
    try {
      const bytes = encodePooled([call, message.id, output]);
      if (bytes.length > bytesMax) return;
      if (node === this.#host.id) this.onCopy(...copies.decode(bytes));
      // An acknowledgement with a commit of its own would delay the caller's next job.
      else if (this.open() && this.#channel!.send(node, bytes))
        message.acknowledge({ result: output, lazy: true }).catch(() => {});
    } catch {
      // The acknowledgement reports an output that cannot be encoded.
    }
  }

  [Symbol.dispose](): void {
    this.#channel?.[Symbol.dispose]();
    this.#channel = null;
  }
}
