import { errorText, withoutContext } from "@coterie/node-kit";
import {
  channelId,
  checkDecoded,
  decodeNext,
  FrameReader,
  refuseAsyncCodec,
  release,
} from "@coterie/node-kit/wire";
import { emitWarning, refuseUnknown } from "@coterie/options";
import type { Channel, ChannelOptions, Codec, NodeId, Receiver, SendOptions } from "@coterie/ports";
import { ChannelInUseError, InvalidOptionError } from "./errors.ts";
import type { Counters } from "./metrics.ts";
import { frameHeaderBytes, lentFlag, magic, readUint32, recordHeaderBytes, version } from "./wire/frame.ts";
import { lentTableBytes, readLentTable } from "./wire/lent.ts";

/** Sends channel messages. Every transport implements this interface. */
export interface MessageSender {
  send<Message>(to: NodeId, channel: OpenChannel<Message>, message: Message, options?: SendOptions): boolean;
  isTransferring?(peer: NodeId, channel: number, lane: "control" | "bulk"): boolean;
  /** Undefined if there is nothing to wait for. */
  drained(to: NodeId, lane: "control" | "bulk"): Promise<void> | undefined;
}

/** The part of a channel that transports use. */
export interface OpenChannel<Message> {
  readonly name: string;
  readonly id: number;
  readonly codec: Codec<Message>;
  readonly lane: "control" | "bulk";
  readonly droppable: boolean;
  readonly lend: boolean;
}

interface Registered extends OpenChannel<unknown> {
  readonly borrow: boolean;
  receiver: Receiver<unknown> | undefined;
}

/** Called when a receiver throws, with the error and the channel's name. */
export type ReceiverErrorListener = (error: unknown, channel: string) => void;

function warn(error: unknown, channel: string): void {
  const text = errorText(error, "stack");
  emitWarning(`the receiver of channel "${channel}" threw: ${text}`, "CoterieReceiverWarning");
}

/**
 * After this many refused messages, `drained` lets the event loop run even if the outbox has room. A loop that repeats a message
 * which can never be sent would otherwise freeze the process.
 */
const refusalsMax = 8;

/** `hadRoom` tells `waitForRoom` that the outbox was not the reason for this wait. Browsers have no `setImmediate`. */
function nextTurn(): Promise<void> {
  const turn = new Promise<void>((resolve) => (globalThis.setImmediate ?? setTimeout)(() => resolve()));
  return Object.assign(turn, { hadRoom: true });
}

/** The open channels of one transport. Delivers the records of received frames to their receivers. */
export class Channels {
  readonly #byId = new Map<number, Registered>();
  readonly #sender: MessageSender;
  readonly #counters: Counters;
  readonly #onError: ReceiverErrorListener;

  constructor(sender: MessageSender, counters: Counters, onError: ReceiverErrorListener = warn) {
    this.#sender = sender;
    this.#counters = counters;
    this.#onError = onError;
  }

  open<Message>(name: string, codec: Codec<Message>, options: ChannelOptions = {}): Channel<Message> {
    if (typeof codec === "function" && !("encode" in codec || "decode" in codec))
      throw new InvalidOptionError("the codec is a function: call it, as in jsonCodec()");
    refuseAsyncCodec(codec);
    refuseUnknown("open", options, ["lane", "droppable", "lend", "borrow"], InvalidOptionError);
    const lane = options.lane ?? "control";
    if (lane !== "control" && lane !== "bulk")
      throw new InvalidOptionError(`lane must be "control" or "bulk", not ${String(lane)}`);
    const id = channelId(name);
    const holder = this.#byId.get(id);
    if (holder !== undefined) throw new ChannelInUseError(name, holder.name);
    const sender = this.#sender;
    const byId = this.#byId;
    const channel: OpenChannel<Message> & { borrow: boolean; receiver: Receiver<Message> | undefined } = {
      name,
      id,
      codec,
      lane,
      droppable: options.droppable ?? false,
      lend: options.lend ?? false,
      borrow: options.borrow ?? false,
      receiver: undefined,
    };
    const registered = channel as unknown as Registered;
    byId.set(id, registered);
    let open = true;
    let refusals = 0;
    return {
      name,
      send(to, message, how) {
        if (open && sender.send(to, channel, message, how)) return true;
        refusals++;
        return false;
      },
      isTransferring: (peer) => sender.isTransferring?.(peer, id, channel.lane) ?? false,
      receive(receiver) {
        channel.receiver = receiver;
      },
      drained(to) {
        const room = open ? sender.drained(to, channel.lane) : undefined;
        if (room !== undefined || refusals < refusalsMax) return room ?? Promise.resolve();
        refusals = 0;
        return nextTurn();
      },
      [Symbol.dispose]() {
        open = false;
        channel.receiver = undefined;
        if (byId.get(id) === registered) byId.delete(id);
      },
    };
  }

  /**
   * Delivers every record of a frame to its receiver, all in the same turn of the event loop, so that a receiver can process
   * them as a batch. `lent` contains the fields that were sent as separate message parts, without being copied into the frame.
   * Returns whether the frame's memory can be released, which is the case if no receiver has got a view of it. Never throws:
   * malformed records and receiver exceptions are counted and skipped.
   */
  deliver(from: NodeId, frame: Uint8Array, lent: readonly Uint8Array[] = []): boolean {
    // The connection may have been opened within a request.
    return withoutContext(() => this.#deliver(from, frame, lent));
  }

  #deliver(from: NodeId, frame: Uint8Array, lent: readonly Uint8Array[]): boolean {
    const counters = this.#counters;
    const end = frame.length;
    counters.framesReceived++;
    counters.bytesReceived += end;
    for (const part of lent) counters.bytesReceived += part.length;
    if (end < frameHeaderBytes || frame[0] !== magic || frame[1] !== version) {
      counters.malformed++;
      return true;
    }
    const reader = new FrameReader(new Uint8Array(frame.buffer, frame.byteOffset, end));
    let at = frameHeaderBytes;
    let lentTaken = 0;
    while (at < end) {
      if (end - at < recordHeaderBytes) {
        counters.malformed++;
        return !reader.shared;
      }
      const channel = this.#byId.get(readUint32(frame, at));
      const flagged = readUint32(frame, at + 4);
      const length = flagged & ~lentFlag;
      at += recordHeaderBytes;
      if (length > end - at) {
        counters.malformed++;
        return !reader.shared;
      }
      let payload = length;
      reader.lent = undefined;
      if (flagged !== length) {
        const positions = readLentTable(frame, at, at + length);
        if (positions === undefined || lentTaken + positions.length > lent.length) {
          counters.malformed++;
          return !reader.shared;
        }
        reader.lent = new Map(positions.map((position) => [position, lent[lentTaken++]!]));
        payload -= lentTableBytes(positions.length);
      }
      counters.recordsReceived++;
      if (channel?.receiver === undefined) counters.unclaimed++;
      else {
        reader.pos = at;
        this.#receive(channel, channel.receiver, from, reader, payload);
      }
      at += length;
    }
    if (lentTaken < lent.length) counters.malformed++;
    return !reader.shared;
  }

  #receive(
    channel: Registered,
    receiver: Receiver<unknown>,
    from: NodeId,
    reader: FrameReader,
    length: number,
  ): void {
    const { shared } = reader;
    let message: unknown;
    try {
      message = checkDecoded(decodeNext(channel.codec, reader, length));
    } catch (error) {
      if (error instanceof InvalidOptionError) this.#failed(channel, error);
      else this.#counters.malformed++;
      return;
    }
    try {
      const result: unknown = receiver(from, message);
      if (result instanceof Promise) result.catch((error: unknown) => this.#failed(channel, error));
    } catch (error) {
      this.#failed(channel, error);
    }
    if (!channel.borrow) return;
    reader.shared = shared;
    if (reader.lent !== undefined) for (const part of reader.lent.values()) release(part);
  }

  #failed(channel: Registered, error: unknown): void {
    this.#counters.receiverErrors++;
    this.#onError(error, channel.name);
  }
}
