// A node holds back the acknowledgements of a transaction until its commit. The log needs two facts about them, which the node
// attaches to a request as its body. Since version 6 of the rules.
// - `basic.recover` has the highest tag that was settled with `multiple`, or 0, and then the tags that were settled singly.
// - An acknowledgement of all messages has the last tag that the client had been sent.
import { Reader } from "../../amqp/reader.ts";
import { Writer } from "../../amqp/writer.ts";
import type { Operation } from "../entries.ts";

const noProperties = new Uint8Array(2);

export function withTags(operation: Operation, tags: readonly number[]): Operation {
  const writer = new Writer(8 * tags.length);
  for (const tag of tags) writer.u64(tag);
  return { ...operation, properties: noProperties, body: writer.finish() };
}

export function attachedTags({ body }: Operation): readonly number[] {
  const tags: number[] = [];
  if (body === undefined) return tags;
  for (const reader = new Reader(body); !reader.isAtEnd;) tags.push(reader.u64());
  return tags;
}
