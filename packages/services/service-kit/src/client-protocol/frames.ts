// The messages between a client and a gateway. A frame is a list of messages. Each has a header of 13 bytes, in big-endian order:
// its kind (1), the call's number (4), the time limit in milliseconds (4), and the length of its value (4).
import { values } from "@coterie/state-machine";

/** Both ends must have the same version. Within it, `features.ts` tells what a node has learned. Coterie 1.x has version 1. */
export const protocolVersion = 2;

export const kinds = {
  call: 1,
  /** Also discards the pieces with this number. */
  cancel: 2,
  result: 3,
  error: 4,
  /** A call that goes before the others, as does its answer. */
  urgentCall: 5,
  /** A call without an effect, so a `BusyError` may replace its answer. */
  readingCall: 6,
  /** A part of a value, with the whole length in place of the time limit. The last part has the value's own kind. */
  piece: 7,
  /** Asks for a receipt. */
  probe: 8,
  /** Its number is the sender's clock in milliseconds. */
  receipt: 9,
  /** With the number 1, the client sends only short urgent calls, until it gets the number 0. */
  hold: 10,
  /** Asks the client to look for a node that has fewer clients than the value says. From a client: it has found one. */
  move: 11,
  /** Short forms of `BusyError`, so that refusals do not fill a slow link. They have the time waited in place of the limit. */
  busyGateway: 12,
  busyConnection: 13,
} as const;
export type Kind = (typeof kinds)[keyof typeof kinds];

export const remoteLimits = {
  /** The size of a call, and of a frame from a client. */
  callBytesMax: 16_777_216,
  /** The calls that a client sends at a time. It keeps the others, so that a renewal never waits behind them. */
  window: 512,
  windowBytes: 8_388_608,
  /** The calls that a gateway runs for one client, not counting polls. */
  callsMax: 2_048,
  pollsMax: 20_000,
  /** The longest time for which a gateway runs a call that is not a poll. The client then sends it again. */
  callMsMax: 60_000,
  /** Below the idle limit of common load balancers, which is 60 s. */
  pingMs: 25_000,
} as const;

/** How long a node that closes or leaves answers its open calls. */
export const drainMs = 1_000;

export interface Message {
  readonly kind: Kind;
  /** 0 in an error that ends the connection. */
  readonly number: number;
  readonly timeoutMs?: number;
  /** `[method, argument]` in a call, otherwise the result or the error. */
  readonly value?: Uint8Array;
}

/** The number of `hello` and of pings. */
export const ownCall = 0xffff_ffff;

export interface Hello {
  readonly version: number;
  readonly name: string;
  /** Whether the client can reach only this node, on its own machine. Such a connection has no pieces and no moves. */
  readonly isLocal?: boolean;
  /** Whether the client has another connection, and may not stay. It counts for this node from its next frame. */
  readonly isVisit?: boolean;
  /** The node that the client has lost. */
  readonly lost?: string | undefined;
  /** The pass of the last welcome, or null to ask for one. Only a client that may change its token sends this. */
  readonly pass?: Pass | null;
}

/** Lets a client keep its id, and so its sessions, with another token that has the same scopes. */
export interface Pass {
  readonly id: string;
  readonly signatures: readonly string[];
}

/** A token is overdue for renewal for this long before it expires. */
export const expiringMsOf = (ttlMs: number): number => Math.min(ttlMs / 4, 14 * 86_400_000);

/** Describes a token that expires. It has durations, because the client's clock may be wrong. */
export interface TokenLife {
  readonly name: string;
  readonly ttlMs: number;
  readonly leftMs: number;
}

/** The result of the call `hello`, with which every connection begins. */
export interface Welcome {
  /** The client's name in sessions. It is the same on every node. */
  readonly id: string;
  readonly node: string;
  /** Gateways of one cluster have one of these texts in common. */
  readonly cluster: readonly string[];
  /** The names in the node's `features.ts`. */
  readonly features: readonly string[];
  /** The node's clients that can move, without visitors. */
  readonly clients: number;
  readonly pass?: Pass;
  readonly token?: TokenLife;
}

const codec = values<unknown>();
export const encode: (value: unknown) => Uint8Array = codec.encode;
export const decode: (bytes: Uint8Array) => unknown = codec.decode;

export const headerBytes = 13;
const noLimit = 0xffff_ffff;
/** A frame is sent when it has this size or this many messages, so that the receiver's event loop stays free. */
const frameBytes = 256 * 1024;
const frameMessagesMax = 512;

/** Collects messages until `flush` sends them as one frame, or the frame is full. */
export class FrameWriter {
  readonly #send: (frame: Uint8Array) => void;
  #messages: Message[] = [];
  #bytes = 0;

  constructor(send: (frame: Uint8Array) => void) {
    this.#send = send;
  }

  add(message: Message): void {
    const bytes = headerBytes + (message.value?.length ?? 0);
    if (this.#bytes + bytes > frameBytes || this.#messages.length === frameMessagesMax) this.flush();
    this.#messages.push(message);
    this.#bytes += bytes;
  }

  flush(): void {
    if (this.#messages.length === 0) return;
    const frame = Buffer.allocUnsafeSlow(this.#bytes);
    const view = new DataView(frame.buffer, frame.byteOffset);
    let at = 0;
    for (const { kind, number, timeoutMs = 0, value } of this.#messages) {
      view.setUint8(at, kind);
      view.setUint32(at + 1, number);
      view.setUint32(at + 5, Math.min(Math.ceil(timeoutMs), noLimit));
      view.setUint32(at + 9, value?.length ?? 0);
      if (value) frame.set(value, at + headerBytes);
      at += headerBytes + (value?.length ?? 0);
    }
    this.#messages = [];
    this.#bytes = 0;
    this.#send(frame);
  }
}

/** Throws `RangeError` if the frame is malformed. */
export function messagesIn(frame: Uint8Array): Required<Message>[] {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
  const messages: Required<Message>[] = [];
  for (let at = 0; at < frame.length;) {
    const end = at + headerBytes + view.getUint32(at + 9);
    if (end > frame.length || messages.length === frameMessagesMax) throw new RangeError("Malformed frame.");
    const ms = view.getUint32(at + 5);
    messages.push({
      kind: view.getUint8(at) as Kind,
      number: view.getUint32(at + 1),
      timeoutMs: ms === noLimit ? Number.POSITIVE_INFINITY : ms,
      value: frame.subarray(at + headerBytes, end),
    });
    at = end;
  }
  return messages;
}

/** The largest frame that a client sends. */
export const frameBytesMax: number = remoteLimits.callBytesMax + headerBytes;

/** The number of clients that a node claims while it is far behind or diverged. Any healthy node then has fewer. */
export const clientsWhileBehind: number = 2 ** 30;
