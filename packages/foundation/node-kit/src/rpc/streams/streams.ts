import { type AllowUndefined, refuseUnknown } from "@coterie/options";
import type { Clock, NodeId, Transport } from "@coterie/ports";
import { withoutContext } from "#context";
import { type Closable, closable } from "../../closable.ts";
import { StreamKind, StreamMessage } from "../../gen/stream.ts";
import { LateAnswers } from "../../network/late-answers.ts";
import { onAbort } from "../../time/on-abort.ts";
import { InvalidOptionError, StreamInUseError, TransportClosedError } from "../../transport-errors.ts";
import { requireDependencies } from "../dependencies.ts";
import { idsOf } from "../ids.ts";
import { Sending } from "../sending.ts";
import { type IncomingBounds, IncomingStream } from "./incoming.ts";
import { emptyMessage, OutgoingStream } from "./outgoing.ts";
import { ignoresOffset, type OfferedSource } from "./source.ts";
import { TransferWindow } from "./transfer-window.ts";

export interface StreamsOptions extends Partial<IncomingBounds> {
  /** The name of the channel for streams. It uses the bulk lane. Default: `stream`. */
  readonly channel?: string;
  /** The size of one message. Default: 64 KiB. */
  readonly chunkBytes?: number;
  /** The maximum number of streams that peers may read from this node at a time. Default: 64. */
  readonly outgoingMax?: number;
}

export interface FetchOptions {
  /** The first byte to read. Default: 0. */
  readonly offset?: number;
  /** When the signal is aborted, reading throws the signal's reason, even if further pieces have arrived. */
  readonly signal?: AbortSignal;
  /**
   * Releases the memory of each piece when the next piece is requested; its length is then 0. The reader must copy what it
   * keeps. This avoids garbage collection, which is about half of the work of receiving and causes pauses. Default: false.
   */
  readonly borrow?: boolean;
}

/**
 * Transfers large payloads in constant memory. The reader grants credit for one window at a time, and resumes the stream after
 * a loss. It gets each byte exactly once and in order, provided that the source yields the same bytes for the same offsets.
 */
export interface Streams extends Disposable {
  /**
   * Lets peers read a stream by its name, until the result is disposed of. The source's pieces are not copied, so it must not
   * modify them or reuse their buffer. Throws `StreamInUseError`.
   */
  offer(name: string, source: OfferedSource): Disposable;
  /**
   * Reads a stream from a peer. Throws `StreamFailedError` if the source throws or changes, `StreamInterruptedError` (with the offset to
   * continue at) if the peer stops responding, or the signal's reason.
   */
  fetch(from: NodeId, name: string, options?: FetchOptions): AsyncGenerator<Uint8Array, void, undefined>;
  /** Gauges: streams being read and streams being written. */
  metrics(): Readonly<Record<string, number>>;
}

/** A reader's messages overtake the streams that its own node writes. */
const urgent = { urgent: true } as const;

/** What `createStreams` returns. */
export type StreamsHandle = Streams & Closable;

/** Opens the channel for streams. A transport can open each channel name only once at a time. */
export function createStreams(
  dependencies: { readonly transport: Transport; readonly clock: Clock },
  options: AllowUndefined<StreamsOptions> = {},
): StreamsHandle {
  const { transport, clock } = requireDependencies("createStreams", dependencies);
  refuseUnknown(
    "createStreams",
    options,
    ["channel", "windowBytes", "chunkBytes", "silenceMs", "resumesMax", "outgoingMax"],
    InvalidOptionError,
  );
  const {
    windowBytes = 1024 * 1024,
    chunkBytes = 64 * 1024,
    silenceMs = 5_000,
    resumesMax = 5,
    outgoingMax = 64,
  } = options;
  for (const [name, value] of Object.entries({ windowBytes, chunkBytes, silenceMs, outgoingMax }))
    if (!(value > 0)) throw new InvalidOptionError(`${name} is ${value}: use a number above 0`);
  if (windowBytes < 2 * chunkBytes)
    throw new InvalidOptionError(
      `windowBytes is ${windowBytes}: use at least twice chunkBytes, ${chunkBytes}`,
    );

  const channel = transport.open(options.channel ?? "stream", StreamMessage, { lane: "bulk", lend: true });
  const late = new LateAnswers(transport, channel);
  const sources = new Map<string, OfferedSource>();
  const outgoing = new Map<string, OutgoingStream>();
  const incoming = new Map<number, { from: NodeId; stream: IncomingStream }>();
  const issuer = idsOf(dependencies);
  let closed = false;

  const ended = (): void => {
    if (incoming.size + outgoing.size === 0) late.clear();
  };

  const open = (from: NodeId, { id, name, offset, credit }: StreamMessage): void => {
    const refuse = (code: string, message: string): void =>
      void channel.send(from, { ...emptyMessage, kind: StreamKind.FAILURE, id, code, message });
    const source = sources.get(name);
    if (source === undefined) return refuse("ERR_UNKNOWN_STREAM", `"${name}" is not offered here`);
    if (outgoing.size >= outgoingMax)
      return refuse("ERR_OVERLOADED", `${outgoingMax} streams are being read`);
    if (offset > 0 && ignoresOffset(source))
      return refuse("ERR_INVALID_OPTION", `the source has no parameter, but must start at byte ${offset}`);
    const key = `${from} ${id}`;
    const parts = { channel, transport, clock, to: from, id, chunkBytes, silenceMs, late };
    const stream = new OutgoingStream(credit, parts);
    // The network may have duplicated the request.
    outgoing.get(key)?.cancel();
    outgoing.set(key, stream);
    void withoutContext(() => stream.run(source, offset)).then(() => {
      if (outgoing.get(key) !== stream) return;
      outgoing.delete(key);
      ended();
    });
  };

  channel.receive((from, message) => {
    if (message.kind === StreamKind.OPEN) open(from, message);
    else if (message.kind === StreamKind.CREDIT) outgoing.get(`${from} ${message.id}`)?.grant(message.credit);
    else if (message.kind === StreamKind.CANCEL) outgoing.get(`${from} ${message.id}`)?.cancel();
    else {
      const reading = incoming.get(message.id);
      if (reading?.from === from) reading.stream.receive(message);
    }
  });

  async function* fetch(from: NodeId, name: string, how: FetchOptions = {}) {
    refuseUnknown("fetch", how, ["offset", "signal", "borrow"], InvalidOptionError);
    const { offset = 0, signal, borrow = false } = how;
    if (closed) throw new TransportClosedError(transport.id);
    signal?.throwIfAborted();
    const say = (fields: Partial<StreamMessage>): void =>
      void channel.send(from, { ...emptyMessage, ...fields }, urgent);
    const ids: number[] = [];
    const opening = new Sending();
    const bounds = { windowBytes, silenceMs, resumesMax };
    const stream = new IncomingStream(offset, {
      ...bounds,
      window:
        options.windowBytes === undefined ? new TransferWindow(transport, from, windowBytes) : undefined,
      from,
      name,
      clock,
      open(at, credit) {
        const id = issuer.nextStream();
        ids.push(id);
        incoming.set(id, { from, stream });
        opening.send(
          channel,
          from,
          { ...emptyMessage, kind: StreamKind.OPEN, id, name, offset: at, credit },
          urgent,
        );
        return id;
      },
      mayArrive: (since) => late.mayArrive(from, since, silenceMs, clock.now()),
      credit: (id, credit) => say({ kind: StreamKind.CREDIT, id, credit }),
      cancel(id) {
        incoming.delete(id);
        if (!opening.withdraw()) say({ kind: StreamKind.CANCEL, id });
      },
    });
    stream.start();
    const unwatch = signal && onAbort(signal, () => stream.abort(signal.reason));
    try {
      yield* stream.read(borrow);
    } finally {
      opening.withdraw();
      unwatch?.();
      for (const id of ids) incoming.delete(id);
      ended();
    }
  }

  return closable<Streams>({
    offer(name, source) {
      if (sources.has(name)) throw new StreamInUseError(name);
      sources.set(name, source);
      return { [Symbol.dispose]: () => void (sources.get(name) === source && sources.delete(name)) };
    },
    fetch,
    metrics: () => ({ streamsRead: incoming.size, streamsWritten: outgoing.size }),
    [Symbol.dispose]() {
      closed = true;
      for (const { stream } of incoming.values()) stream.fail(new TransportClosedError(transport.id));
      for (const stream of outgoing.values()) stream.cancel();
      sources.clear();
      channel[Symbol.dispose]();
    },
  });
}
