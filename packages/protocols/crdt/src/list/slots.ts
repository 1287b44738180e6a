import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../errors.ts";
import { type Codec, checkedCodec, readWith } from "../kernel/codec.ts";
import { TIME_MAX } from "../registers/lww-register.ts";
import type { ElementId } from "../sequence/content.ts";
import { Values } from "./values.ts";

/** The content of an element in a movable list: a new item, an item that moved here, or an item's new value. */
export type Slot<T> = Item<T> | Moved | Replaced<T> | Outdated;

export type Item<T> = New<T> | Emptied;

/**
 * `"kept"` marks items that were kept when history was discarded. `"updated"` marks items whose first value was erased. They
 * carry their latest value instead, because a replica may receive an item before the replacement of its value.
 */
export interface New<T> {
  readonly kind: "new" | "kept" | "updated";
  readonly value: T;
}

/** A kept item whose value was replaced later. */
export interface Emptied {
  readonly kind: "emptied";
}

export interface Moved {
  readonly kind: "moved";
  readonly item: ElementId;
  /** The number of moves of the item so far. */
  readonly time: number;
}

/** A new value for an item. The element is always hidden, because it is not a position in the list. */
export interface Replaced<T> {
  readonly kind: "replaced";
  readonly item: ElementId;
  readonly time: number;
  readonly value: T;
}

/** The remains of an overwritten `Replaced` record, if the document still needs its item and time. */
export interface Outdated {
  readonly kind: "outdated";
  readonly item: ElementId;
  readonly time: number;
}

const kinds = ["new", "moved", "replaced", "outdated", "kept", "emptied", "updated"] as const;

export function isItem<T>(slot: Slot<T> | undefined): slot is Item<T> {
  return slot !== undefined && !("item" in slot);
}

function isHidden(slot: Slot<unknown> | undefined): boolean {
  return slot?.kind === "replaced" || slot?.kind === "outdated";
}

export class Slots<T> extends Values<Slot<T>> {
  override readonly tag = 3;
  override readonly plain = false;

  constructor(codec: Codec<T>) {
    super(slotCodec(checkedCodec(codec)));
  }

  override stageWith(codec: Codec<never> | undefined): void {
    super.stageWith(codec && (slotCodec(codec) as Codec<never>));
  }

  override references(stagedAt: number, count: number): readonly ElementId[] {
    const references: ElementId[] = [];
    for (let at = stagedAt; at < stagedAt + count; at++) {
      const slot = this.peekStaged(at);
      if (slot === undefined || slot.kind === "new" || slot.kind === "updated") continue;
      if (!("item" in slot))
        throw new InvalidUpdateError("it has an item of a kind that only exists after discarding history");
      references.push(slot.item);
    }
    return references;
  }

  override hides(replica: number, at: number): boolean {
    return isHidden(this.peek(replica, at));
  }

  override hidesStaged(at: number): boolean {
    return isHidden(this.peekStaged(at));
  }

  /** Removing an item removes the element that inserted the item, and with it all positions of the item. */
  override removable(replica: number, at: number): boolean {
    const slot = this.peek(replica, at);
    return slot === undefined || isItem(slot);
  }

  override removableStaged(at: number): boolean {
    const slot = this.peekStaged(at);
    return slot === undefined || isItem(slot);
  }

  /** A slot whose value was dropped counts as equal to any slot that differs only in the value. */
  protected override equal(a: Slot<T>, b: Slot<T>): boolean {
    if (a.kind === "updated" || b.kind === "updated") return isItem(a) && isItem(b);
    const bare = a.kind !== b.kind;
    return super.equal(bare ? withoutValue(a) : a, bare ? withoutValue(b) : b);
  }
}

export function withoutValue<T>(slot: Slot<T>): Slot<T> {
  if (slot.kind === "replaced") return { kind: "outdated", item: slot.item, time: slot.time };
  return slot.kind === "kept" ? { kind: "emptied" } : slot;
}

function slotCodec<T>(codec: Codec<T>): Codec<Slot<T>> {
  return {
    write(writer, slot) {
      writer.byte(kinds.indexOf(slot.kind));
      if ("item" in slot) writeRecord(writer, slot);
      if ("value" in slot) codec.write(writer, slot.value);
    },
    read(reader) {
      const kind = kinds[reader.byte()];
      if (kind === undefined) throw new CorruptBytesError("a slot has an unknown kind");
      if (kind === "emptied") return { kind };
      if (kind === "new" || kind === "kept" || kind === "updated")
        return { kind, value: readWith(codec, reader) };
      const record = readRecord(reader);
      return kind === "replaced" ? { kind, ...record, value: readWith(codec, reader) } : { kind, ...record };
    },
  };
}

function writeRecord(
  writer: Writer,
  { item, time }: { readonly item: ElementId; readonly time: number },
): void {
  writer.text(item.replica);
  writer.uint(item.seq);
  writer.uint(time);
}

function readRecord(reader: Reader): { item: ElementId; time: number } {
  const item = { replica: reader.text(), seq: reader.uint() };
  const time = reader.uint();
  if (time === 0 || time > TIME_MAX) throw new CorruptBytesError("a time is out of range");
  return { item, time };
}
