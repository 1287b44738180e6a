import type { Codec } from "@coterie/ports";
import type { Item } from "../core/dissemination/dissemination-core.ts";
import type { Flooded } from "../core/dissemination/flooding-core.ts";
import type { TreeMessage } from "../core/dissemination/plumtree-core.ts";
import type { RumorMessage } from "../core/dissemination/rumor-core.ts";
import { noValue } from "../core/map/entry.ts";
import type { MapMessage } from "../core/map/map-core.ts";
import { MalformedMessageError } from "../errors.ts";
import {
  FloodMessage,
  RumorsMessage,
  TreeMessage as TreeWire,
  type News as WireItem,
} from "../gen/dissemination.ts";
import { MapMessage as MapWire } from "../gen/map.ts";
import type { Entry, Runs, SyncState, Version } from "../gen/replica.ts";

// Wire codecs of rumors, flooding, broadcast trees and maps; membership uses its generated codec. Decoders throw
// `MalformedMessageError` for messages that no node of this protocol sends. The transport counts and drops such messages.

// --- Rumors, flooding and trees ------------------------------------------------------------------------------------

/** Room for a node id of 64 characters, its epoch and a counter. */
export const idBytesMax = 96;

function writeItem<Message>({ id, payload }: Item<Message>, hops: number): WireItem {
  return { id, payload, hops };
}

/** Throws `MalformedMessageError` or an error from the application's codec. */
function readItem<Message>(item: WireItem, codec: Codec<Message>, bytesMax: number): Item<Message> {
  const { id } = item;
  checkId(id);
  if (item.payload.length > bytesMax)
    throw new MalformedMessageError(`a payload has at most ${bytesMax} bytes, not ${item.payload.length}`);
  // Copied, because a view would keep the whole received frame in memory.
  const payload = Uint8Array.prototype.slice.call(item.payload);
  // The receiver gets its own copy, because it may change decoded bytes before the payload is forwarded.
  return { id, payload, message: codec.decode(Uint8Array.prototype.slice.call(payload)) };
}

function checkId(id: string): void {
  if (id === "" || id.length > idBytesMax)
    throw new MalformedMessageError(`an id has 1 to ${idBytesMax} characters, not ${id.length}`);
}

export function rumorsCodec<Message>(
  codec: Codec<Message>,
  bytesMax: number,
): Codec<RumorMessage<Item<Message>>> {
  return {
    encode: ({ rumors, known, offer, request }, writer) =>
      RumorsMessage.encode(
        {
          rumors: rumors.map((item) => writeItem(item, 0)),
          known: [...known],
          offer: offer && { ...offer, ids: [...offer.ids] },
          request: request && { ...request, ids: [...request.ids] },
        },
        writer,
      ),
    decode(input, length) {
      const { rumors, known, offer, request } = RumorsMessage.decode(input, length);
      // A rumor that this node cannot read stays in its sender's packets for long, so it must not take the others along.
      const items: Item<Message>[] = [];
      let failure: unknown;
      for (const item of rumors)
        try {
          items.push(readItem(item, codec, bytesMax));
        } catch (error) {
          failure = error;
        }
      const unreadable = rumors.length - items.length;
      if (unreadable > 0 && items.length === 0 && !offer) throw failure;
      return {
        rumors: items,
        known,
        ...(unreadable > 0 && { unreadable }),
        ...(offer && { offer }),
        ...(request && { request }),
      };
    },
  };
}

export function floodCodec<Message>(codec: Codec<Message>, bytesMax: number): Codec<Flooded<Item<Message>>> {
  return {
    encode: ({ item, hops, degree = 0 }, writer) =>
      FloodMessage.encode({ news: writeItem(item, hops), degree }, writer),
    decode(input, length) {
      const { news: item, degree } = FloodMessage.decode(input, length);
      if (item === undefined) throw new MalformedMessageError("the message is empty");
      return { item: readItem(item, codec, bytesMax), hops: item.hops, degree };
    },
  };
}

export function treeCodec<Message>(
  codec: Codec<Message>,
  bytesMax: number,
): Codec<TreeMessage<Item<Message>>> {
  return {
    encode(message, writer) {
      if (message.$case !== "gossip") return TreeWire.encode({ kind: message }, writer);
      const { item, hops, onOwnTree, keepsLinks } = message.value;
      const value = { id: item.id, payload: item.payload, hops, onOwnTree, keepsLinks };
      return TreeWire.encode({ kind: { $case: "gossip", value } }, writer);
    },
    decode(input, length) {
      const { kind } = TreeWire.decode(input, length);
      if (kind === undefined) throw new MalformedMessageError("the message is empty");
      if (kind.$case === "iHave") for (const { id } of kind.value.announcements) checkId(id);
      else if (kind.$case !== "gossip" && kind.value.tree) checkId(kind.value.tree);
      if (kind.$case !== "gossip") return kind;
      const { hops, onOwnTree, keepsLinks } = kind.value;
      const item = readItem(kind.value, codec, bytesMax);
      return { $case: "gossip", value: { item, hops, onOwnTree, keepsLinks } };
    },
  };
}

// --- The map -------------------------------------------------------------------------------------------------------------

const wallMsMax = 2 ** 48 - 1;
const logicalMax = 0xffff;
/** Room for a node id of 64 characters and its epoch. */
const writerMax = 96;
/** Room for the names of four stores. */
const storesMax = 48;

/** The replica checks the sizes of keys and values, so that one large entry does not take its message along. */
export const mapCodec: Codec<MapMessage> = {
  encode(message, writer) {
    if (message.$case !== "rumors") return MapWire.encode({ kind: message }, writer);
    const value = { entries: [...message.value.rumors], known: [...message.value.known] };
    return MapWire.encode({ kind: { $case: "rumors", value } }, writer);
  },
  decode(input, length) {
    const { kind } = MapWire.decode(input, length);
    switch (kind?.$case) {
      case "rumors":
        checkAll(kind.value.entries);
        return { $case: "rumors", value: { rumors: kind.value.entries, known: kind.value.known } };
      case "request":
        checkState(kind.value.syncState);
        checkAll(kind.value.give);
        checkAll(kind.value.ask);
        checkRuns(kind.value.grant?.runs);
        return kind;
      case "answer":
        checkState(kind.value.syncState);
        checkAll(kind.value.entries);
        for (const { versions } of kind.value.leaves) for (const version of versions) checkVersion(version);
        for (const { runs } of kind.value.contexts) checkRuns(runs);
        return kind;
      default:
        throw new MalformedMessageError("the message is empty");
    }
  },
};

function checkAll(entries: Entry[]): void {
  for (const entry of entries) {
    checkVersion(entry);
    if ((entry.stores?.length ?? 0) > storesMax)
      throw new MalformedMessageError("a list of stores is too long");
    if (entry.key === "") throw new MalformedMessageError("a key is empty");
    if (entry.writer.length > writerMax) throw new MalformedMessageError("a writer id is too long");
    if (entry.deleted && entry.value.length > 0) throw new MalformedMessageError("a tombstone has a value");
    // Copied, because a view would keep the whole received frame in memory.
    entry.value = entry.deleted ? noValue : Uint8Array.prototype.slice.call(entry.value);
    // An age keeps growing here, and no node could decode it beyond the safe integers.
    entry.ageMs = Math.min(entry.ageMs, wallMsMax);
  }
}

/** The timestamp goes into the clock, and the opening into the context. */
function checkState(state: SyncState | undefined): void {
  if (state === undefined) return;
  checkTime({ wallMs: state.latestWallMs, logical: state.latestLogical });
  checkOpening(state.opening);
}

function checkVersion(version: Version): void {
  checkTime(version);
  checkOpening(version.opening);
}

function checkRuns(runs: Runs | undefined): void {
  if (runs === undefined) return;
  const { openings, after, upTo } = runs;
  if (after.length !== openings.length || upTo.length !== openings.length)
    throw new MalformedMessageError("a run is incomplete");
  for (const opening of openings) checkOpening(opening);
}

function checkOpening(opening: number): void {
  if (!Number.isSafeInteger(opening)) throw new MalformedMessageError("the id of an opening is out of range");
}

function checkTime({ wallMs, logical }: { readonly wallMs: number; readonly logical: number }): void {
  if (wallMs > wallMsMax || logical > logicalMax)
    throw new MalformedMessageError("a timestamp is out of range");
}
