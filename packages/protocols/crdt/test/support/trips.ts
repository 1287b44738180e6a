// A small document, and what 1.2.0 has written for it in each of its formats.
import { readFileSync } from "node:fs";
import type * as Crdt from "../../src/index.ts";
import type { Declared, Loose } from "./boards.ts";

/** `declared` applies to the fields with a codec. */
export function tripsOf({ schema, text }: typeof Crdt, declared: Declared): Loose {
  const codec = declared === "custom" ? { ...text } : text;
  const withCodec = {
    due: schema.lwwRegister(codec),
    lines: schema.list(codec),
    stops: schema.movableList(codec),
    tags: schema.orSet(codec),
  };
  const trip = schema.map({
    ...(declared !== "missing" && withCodec),
    body: schema.richText(),
    outline: schema.movableTree(),
    seats: schema.boundedCounter(),
    title: schema.text(),
    votes: schema.counter(),
  });
  return schema.record(trip);
}

export function begin(root: Loose): void {
  for (const key of ["rome", "oslo"]) {
    const { due, lines, stops, tags, body, outline, seats, title, votes } = root.at(key);
    due.set("May");
    lines.push("pack");
    stops.push("north", "south");
    tags.add("train");
    body.insert(0, "See", { bold: true });
    outline.move("day 1");
    seats.increment(4);
    title.insert(0, key);
    votes.add(2);
  }
}

export function goOn(root: Loose): void {
  const { due, lines, stops, tags, body, outline, seats, title, votes } = root.at("rome");
  due.set("June");
  lines.push("go");
  stops.move(0, 1);
  stops.set(0, "west");
  tags.delete("train");
  tags.add("ship");
  tags.add("bus");
  body.remove(0, 1);
  outline.move("noon", "day 1");
  if (seats.rights > 0) seats.decrement(1);
  title.insert(0, "To ");
  votes.add(3);
  root.delete("oslo");
}

/** Bytes by the name of their form. `start` is the file after `begin`. The others include the edits of `goOn`. */
interface Stored<Bytes> {
  readonly start: Bytes;
  readonly files: Readonly<Record<string, Bytes>>;
  readonly updates: Readonly<Record<string, Bytes>>;
  /** The file after `forgetForAll`, which has returned the update "7, archive". */
  readonly forgotten: Bytes;
}

export const stored: Stored<Uint8Array> = JSON.parse(
  readFileSync(new URL("../stored/trips-1.2.0.json", import.meta.url), "utf8"),
  (_, value) => (typeof value === "string" ? new Uint8Array(Buffer.from(value, "base64")) : value),
);
