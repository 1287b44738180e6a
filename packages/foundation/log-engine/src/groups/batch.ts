import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { isBytes } from "@coterie/node-kit";
import type { Codec } from "@coterie/ports";
import type { SnapshotMessage } from "../gen/log.ts";

/** Messages from groups on one host to the same groups on another host. An empty batch is a heartbeat between the hosts. */
export interface Batch<Message> {
  /** The sender's epoch, which increases with every start of its process. */
  epoch: number;
  messages: { group: string; message: Message | undefined }[];
  /** Set once in each heartbeat interval. */
  beat?: true;
  /** Sent with heartbeats: a random id of the sender's start, because a new disk repeats epochs. */
  start?: number;
  /** Sent with heartbeats while the sender counts the receiver as alive. */
  hears?: true;
  /** The sender's monotonic clock, by which quiet followers count log time. Sent with urgent messages. */
  sentAt?: number;
}

/*
 * Batches are encoded like the protocol's own messages. In protobuf:
 *
 *   message Batch {
 *     uint64 epoch = 1; repeated GroupMessage messages = 2; bool beat = 3; uint32 start = 4; bool hears = 5;
 *     optional double sent_at = 6;
 *   }
 *   message GroupMessage { string group = 1; Message message = 2; }
 */
const [first, second, third, fourth, fifth, sixth, firstText] = [0x08, 0x12, 0x18, 0x20, 0x28, 0x31, 0x0a];

export function batchesOf<Message>(messages: Codec<Message>): Codec<Batch<Message>> {
  return {
    encode(batch, writer = new BinaryWriter()) {
      if (batch.epoch !== 0) writer.uint32(first).uint64(batch.epoch);
      for (const { group, message } of batch.messages) {
        writer.uint32(second).fork();
        if (group !== "") writer.uint32(firstText).string(group);
        if (message !== undefined) messages.encode(message, writer.uint32(second).fork()).join();
        writer.join();
      }
      if (batch.beat) writer.uint32(third).bool(true);
      if (batch.start) writer.uint32(fourth).uint32(batch.start);
      if (batch.hears) writer.uint32(fifth).bool(true);
      if (batch.sentAt !== undefined) writer.uint32(sixth).double(batch.sentAt);
      return writer;
    },
    decode(input, length) {
      const reader = isBytes(input) ? new BinaryReader(input) : input;
      const batch: Batch<Message> = { epoch: 0, messages: [] };
      fields(reader, length, (tag) => {
        if (tag === first) batch.epoch = counter(reader.uint64());
        else if (tag === second) batch.messages.push(one(reader, messages));
        else if (tag === fourth) batch.start = reader.uint32();
        else if (tag === sixth) batch.sentAt = time(reader.double());
        else if (tag !== third && tag !== fifth) return false;
        else if (reader.bool()) batch[tag === third ? "beat" : "hears"] = true;
        return true;
      });
      return batch;
    },
  };
}

function one<Message>(reader: BinaryReader, messages: Codec<Message>): Batch<Message>["messages"][number] {
  const found: Batch<Message>["messages"][number] = { group: "", message: undefined };
  fields(reader, reader.uint32(), (tag) => {
    if (tag === firstText) found.group = reader.string();
    else if (tag === second) found.message = nested(messages, reader);
    else return false;
    return true;
  });
  return found;
}

/**
 * Decodes a message with the same reader. A codec that uses another copy of the protobuf library rejects the reader before it
 * has read anything. Then the codec gets the bytes instead.
 */
function nested<Message>(messages: Codec<Message>, reader: BinaryReader): Message {
  const start = reader.pos;
  const length = reader.uint32();
  const { pos } = reader;
  try {
    const message = messages.decode(reader, length);
    if (reader.pos === pos + length) return message;
  } catch (error) {
    if (reader.pos !== pos) throw error;
  }
  if (reader.pos !== pos) throw new RangeError("a message does not end where it should");
  reader.pos = start;
  return messages.decode(reader.bytes());
}

/** Calls `take` for each field, and skips the field if `take` returns false. */
function fields(reader: BinaryReader, length: number | undefined, take: (tag: number) => boolean): void {
  const end = length === undefined ? reader.len : reader.pos + length;
  while (reader.pos < end) {
    const tag = reader.uint32();
    if (!take(tag)) reader.skip(tag & 7);
  }
}

function counter(value: { toString(): string }): number {
  const number = Number(value.toString());
  if (!Number.isSafeInteger(number)) throw new RangeError(`${number} is no counter`);
  return number;
}

function time(value: number): number {
  if (!(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) throw new RangeError(`${value} is no time`);
  return value;
}

/** The approximate payload size of a snapshot message. */
export function weighSnapshot({ body, fileChunk }: SnapshotMessage): number {
  return (body?.$case === "chunk" ? body.value : fileChunk)?.data.length ?? 0;
}
