import { Reader } from "../amqp/reader.ts";
import { Writer } from "../amqp/writer.ts";

/** A message in a queue. Immutable. */
export interface Message {
  readonly exchange: string;
  readonly key: string;
  /** As encoded on the wire. */
  readonly properties: Uint8Array;
  readonly body: Uint8Array;
  /** The position in the queue, which does not change when the message is requeued. */
  readonly position: number;
  readonly priority: number;
  /** When the message expires, by `State.expiryTime`. Infinity: never. */
  readonly expiresAt: number;
  /** How often the message was delivered without being acknowledged. */
  readonly returns: number;
  /** How many deliveries without an acknowledgement count towards the delivery limit. */
  readonly failures: number;
  /** The routing keys of the header BCC. Consumers do not see them, but a dead letter follows them. */
  readonly blindKeys?: readonly string[] | undefined;
  /** How many of the first entries of `x-death` were added since the message was published. Since version 5 of the rules. */
  readonly ownDeaths?: number | undefined;
  /** When the message was appended to its stream: in log time, and in milliseconds since 1970. */
  readonly appended?: { readonly time: number; readonly wall: number } | undefined;
}

/** A message that waits in a delayed exchange. `expiresAt` is the time when it is due: log time plus `State.wallOffset`. */
export interface DelayedMessage extends Message {
  /** The exchange that delays the message, and the routing keys including those of CC and BCC. */
  readonly place: readonly [vhost: string, exchange: string, keys: readonly string[]];
}

/** Estimated overhead of a message in memory. */
const overheadBytes = 200;

export function sizeOf({ body, properties }: Message): number {
  return body.length + properties.length + overheadBytes;
}

const never = 0;

/** Bits above the number of failures, which announce further fields. Since version 3 of the rules. */
const hasBlindKeys = 0x8000_0000;
const hasAppended = 0x4000_0000;
/** A bit above the number of blind keys, because stored numbers of failures may use all other bits. Since version 5. */
const hasOwnDeaths = 0x8000_0000;

/** Encodes messages for snapshots and segments. */
export function packMessages(messages: Iterable<Message>): Uint8Array {
  const writer = new Writer(65_536);
  for (const message of messages) {
    writer.shortString(message.exchange);
    writer.shortString(message.key);
    writer.longString(message.properties);
    writer.longString(message.body);
    writer.u64(message.position);
    writer.u8(message.priority);
    writer.u64(message.expiresAt === Number.POSITIVE_INFINITY ? never : message.expiresAt + 1);
    writer.u32(message.returns);
    const { failures, blindKeys, ownDeaths, appended } = message;
    const keys = blindKeys ?? (ownDeaths ? [] : undefined);
    writer.u32(
      Math.min(failures, hasAppended - 1) + (keys ? hasBlindKeys : 0) + (appended ? hasAppended : 0),
    );
    if (keys !== undefined) {
      writer.u32(keys.length + (ownDeaths ? hasOwnDeaths : 0));
      if (ownDeaths) writer.u32(ownDeaths);
      for (const key of keys) writer.longString(key);
    }
    if (appended !== undefined) {
      writer.u64(appended.time);
      writer.u64(appended.wall);
    }
  }
  return writer.finish();
}

export function unpackMessages(bytes: Uint8Array): Message[] {
  const reader = new Reader(bytes);
  const messages: Message[] = [];
  while (!reader.isAtEnd) messages.push(readMessage(reader));
  return messages;
}

function readMessage(reader: Reader): Message {
  const message: { -readonly [Name in keyof Message]: Message[Name] } = {
    exchange: reader.shortString(),
    key: reader.shortString(),
    properties: reader.longString(),
    body: reader.longString(),
    position: reader.u64(),
    priority: reader.u8(),
    expiresAt: expiryOf(reader.u64()),
    returns: reader.u32(),
    failures: 0,
  };
  const bits = reader.u32();
  message.failures = bits & (hasAppended - 1);
  if ((bits & hasBlindKeys) !== 0) {
    const count = reader.u32();
    if (count >= hasOwnDeaths) message.ownDeaths = reader.u32();
    if (count !== hasOwnDeaths)
      message.blindKeys = Array.from({ length: count % hasOwnDeaths }, () =>
        Buffer.from(reader.longString()).toString(),
      );
  }
  if ((bits & hasAppended) !== 0) message.appended = { time: reader.u64(), wall: reader.u64() };
  return message;
}

function expiryOf(written: number): number {
  return written === never ? Number.POSITIVE_INFINITY : written - 1;
}
