import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Codec } from "@coterie/ports";
import { encodeInto } from "../wire/checks.ts";
import { decodeNext } from "../wire/decode.ts";
import { FrameReader } from "../wire/reader.ts";

/** The kinds of envelopes, as defined in `proto/rpc.proto`. */
export const kinds = {
  request: 1,
  response: 2,
  failure: 3,
  cancel: 4,
  abandoned: 5,
  probe: 6,
  unknown: 7,
} as const;

/** The `code` of a response whose handler has returned nothing. */
export const nothing = "nothing";

/** A message to be encoded directly into its envelope. */
export interface Outgoing {
  readonly codec: Codec<unknown>;
  readonly message: unknown;
  /** Set if the message is already encoded. */
  readonly bytes?: Uint8Array;
}

/** A received message that has not been decoded yet, because its codec depends on the rest of the envelope. */
export class Incoming {
  readonly reader: FrameReader;
  readonly position: number;
  readonly length: number;

  constructor(reader: FrameReader, position: number, length: number) {
    this.reader = reader;
    this.position = position;
    this.length = length;
  }
}

/** `Envelope` of `proto/rpc.proto`. Fields that a kind does not use are empty. */
export interface Envelope {
  readonly kind: number;
  readonly incarnation: number;
  readonly id: number;
  readonly method: number;
  readonly timeoutMs: number;
  readonly trace: string;
  readonly code: string;
  readonly message: string;
  readonly mayCommit?: boolean | undefined;
  /** A message to be encoded, or the position of a received message. */
  readonly body: Outgoing | Incoming | undefined;
}

export function envelope(
  kind: number,
  incarnation: number,
  id: number,
  rest: Partial<Envelope> = {},
): Envelope {
  const { method = 0, timeoutMs = 0, trace = "", code = "", message = "", mayCommit, body } = rest;
  return { kind, incarnation, id, method, timeoutMs, trace, code, message, mayCommit, body };
}

/** Decodes the body of a received envelope from its frame. A missing body is an empty message. Throws if the codec does. */
export function readBody<Message>({ body }: Envelope, codec: Codec<Message>): Message {
  if (!(body instanceof Incoming)) return codec.decode(new Uint8Array(0));
  const { reader, position, length } = body;
  reader.pos = position;
  return decodeNext(codec, reader, length);
}

/** Lowers the timeout of the encoded request at `start`. The number keeps its width, which protobuf allows. */
export function lowerTimeout(bytes: Uint8Array, start: number, timeoutMs: number): void {
  let at = start;
  for (let tag = bytes[at++]!; tag !== 40; tag = bytes[at++]!) {
    if (!(tag < 40)) return;
    if ((tag & 7) === 5) at += 4;
    else while (bytes[at++]! & 0x80);
  }
  let rest = timeoutMs;
  for (; bytes[at]! & 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80;
  bytes[at] = rest;
}

export const envelopeCodec: Codec<Envelope> = {
  encode(envelope, writer = new BinaryWriter()) {
    const { body } = envelope;
    if (envelope.kind !== 0) writer.uint32(8).int32(envelope.kind);
    if (envelope.incarnation !== 0) writer.uint32(21).fixed32(envelope.incarnation);
    if (envelope.id !== 0) writer.uint32(24).uint32(envelope.id);
    if (envelope.method !== 0) writer.uint32(37).fixed32(envelope.method);
    if (envelope.timeoutMs !== 0) writer.uint32(40).uint32(envelope.timeoutMs);
    if (envelope.trace !== "") writer.uint32(50).string(envelope.trace);
    if (envelope.code !== "") writer.uint32(58).string(envelope.code);
    if (envelope.message !== "") writer.uint32(66).string(envelope.message);
    if (envelope.mayCommit !== undefined) writer.uint32(72).bool(envelope.mayCommit);
    if (body === undefined) return writer;
    if (body instanceof Incoming) throw new TypeError("a received envelope cannot be forwarded");
    writer.uint32(122).fork();
    if (body.bytes === undefined) encodeInto(body.codec, body.message, writer);
    else writer.raw(body.bytes);
    return writer.join();
  },

  decode(input, length) {
    const reader = input instanceof FrameReader ? input : new FrameReader(input);
    const end = length === undefined ? reader.len : reader.pos + length;
    let kind = 0;
    let incarnation = 0;
    let id = 0;
    let method = 0;
    let timeoutMs = 0;
    let trace = "";
    let code = "";
    let message = "";
    let mayCommit: boolean | undefined;
    let body: Incoming | undefined;
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          kind = reader.int32();
          break;
        case 21:
          incarnation = reader.fixed32();
          break;
        case 24:
          id = reader.uint32();
          break;
        case 37:
          method = reader.fixed32();
          break;
        case 40:
          timeoutMs = reader.uint32();
          break;
        case 50:
          trace = reader.string();
          break;
        case 58:
          code = reader.string();
          break;
        case 66:
          message = reader.string();
          break;
        case 72:
          mayCommit = reader.bool();
          break;
        case 122:
          {
            const size = reader.uint32();
            body = new Incoming(reader, reader.pos, size);
            reader.pos += size;
          }
          break;
        default:
          reader.skip(tag & 7);
      }
    }
    return { kind, incarnation, id, method, timeoutMs, trace, code, message, mayCommit, body };
  },
};
