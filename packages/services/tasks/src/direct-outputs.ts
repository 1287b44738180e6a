import { type Host, type NodeId, Waiting } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { encodePooled, values } from "@coterie/state-machine";
import { bytesCodec, type Channel, ChannelInUseError } from "@coterie/transport";
import { type ReplyTo, randomStart, type TakeOutput } from "./replies.ts";

/** The order of the fields is part of the protocol. An offer without an output only asks whether the node listens. */
type Message =
  | readonly [kind: "offer", number: number, epoch: ReplyTo["epoch"], call: number, output: Uint8Array | null]
  | readonly [kind: "taken" | "declined", number: number];

/** After this time without a response, the worker stores the output instead. */
const responseMs = 250;
const messages = values<Message>();
const unanswered = { timedOut: (): Error => new Error("The caller's node has not responded.") };

/**
 * Sends outputs straight to the nodes of their callers, which saves a commit. An output counts as delivered only once its caller
 * has it. It then needs no stored copy, because a caller does not outlive its process.
 */
export class DirectOutputs implements Disposable {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #offers: Waiting<boolean>;
  /** The nodes that have responded since their last timeout. Workers never wait for the others, which may run an earlier release. */
  readonly #listening: Set<NodeId> = new Set();
  /** Undefined until it is needed. Null if other tasks of this host have it, or after disposing. */
  #channel: Channel<Uint8Array> | null | undefined;
  #take: TakeOutput | undefined;
  #last = 0;

  constructor(host: Host, queues: Queues) {
    this.#host = host;
    this.#queues = queues;
    this.#offers = new Waiting(host.clock);
  }

  listen(take: TakeOutput): void {
    this.#take = take;
    this.#open();
  }

  #open(): void {
    if (this.#channel !== undefined) return;
    const name = `tasks.outputs:${this.#queues.log.status().group}`;
    // A late response to an earlier process must confirm nothing.
    this.#last = randomStart(this.#host, "tasks/outputs");
    try {
      this.#channel = this.#host.transport.open(name, bytesCodec, { lane: "bulk" });
      this.#channel.receive((from, bytes) => this.#receive(from, messages.decode(bytes)));
    } catch (error) {
      if (!(error instanceof ChannelInUseError)) throw error;
      this.#channel = null;
    }
  }

  /** Resolves with whether the caller has the output. */
  async offer(node: NodeId, { epoch, call }: ReplyTo, output: Uint8Array): Promise<boolean> {
    const listens = this.#listening.has(node);
    try {
      this.#open();
      const number = ++this.#last;
      const isSent = this.#send(node, ["offer", number, epoch, call, listens ? output : null]);
      return isSent && listens && (await this.#offers.wait(number, {}, responseMs, unanswered));
    } catch {
      this.#listening.delete(node);
      return false;
    }
  }

  #receive(from: NodeId, message: Message): void {
    if (message[0] === "offer") {
      const [, number, epoch, call, output] = message;
      const isTaken = output !== null && this.#take?.({ epoch, call }, output);
      this.#send(from, [isTaken ? "taken" : "declined", number]);
    } else {
      this.#listening.add(from);
      this.#offers.answer(message[1], message[0] === "taken");
    }
  }

  #send(to: NodeId, message: Message): boolean {
    return this.#channel?.send(to, encodePooled(message)) ?? false;
  }

  [Symbol.dispose](): void {
    this.#channel?.[Symbol.dispose]();
    this.#channel = null;
    this.#offers.refuseAll(unanswered.timedOut);
  }
}
