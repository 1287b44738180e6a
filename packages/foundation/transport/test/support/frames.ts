import { channelId } from "@coterie/node-kit/wire";
import { Counters } from "../../src/metrics.ts";
import { Outbox, outboxLimits } from "../../src/outbox/outbox.ts";
import { frameHeaderBytes, recordHeaderBytes } from "../../src/wire/frame.ts";
import { createHello } from "../../src/zmq/hello.ts";
import { text } from "./text.ts";

/** A frame as links send it, with one record. */
export function textFrame(channel: string, message: string): Buffer {
  const outbox = new Outbox(outboxLimits({}));
  const open = {
    name: channel,
    id: channelId(channel),
    codec: text,
    lane: "control",
    droppable: false,
    lend: false,
  } as const;
  outbox.push(open, message, new Counters());
  return outbox.take()!.bytes;
}

/** The records of a frame. */
export function textsIn(frame: Buffer): string[] {
  const texts: string[] = [];
  for (let at = frameHeaderBytes; at < frame.length;) {
    const start = at + recordHeaderBytes;
    at = start + frame.readUInt32LE(start - 4);
    texts.push(text.decode(frame.subarray(start, at)));
  }
  return texts;
}

/** The routing id and the first message of a connection, without security. */
export function helloFrom(id: string, to: string, { incarnation = "first", number = 1 } = {}) {
  return createHello({ id, incarnation, address: "" }, { peer: to, lane: "control" }, number, {}, undefined);
}
