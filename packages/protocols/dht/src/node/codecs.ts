import { type Codec, isNodeId } from "@coterie/ports";
import { identifierBits, identifierOf } from "../core/identifiers.ts";
import { siblingsIn } from "../core/storage/siblings.ts";
import {
  ChordMessage,
  type Contact,
  DhtMessage,
  type Entry,
  type Horizon,
  KademliaMessage,
  MulticastMessage,
  type Range,
  type Span,
  type Stamp,
} from "../gen/dht.ts";

// Wire codecs. Decoders throw `MalformedMessageError` for messages that no node of this protocol sends.

export interface WireLimits {
  readonly keyLengthMax: number;
  readonly valueBytesMax: number;
  /** Whether values are encoded siblings. */
  readonly siblings?: boolean;
  /** Called before a message is dropped because an entry exceeds these limits. */
  readonly exceeded?: (entry: Entry) => void;
}

/** The transport counts and drops the message. */
class MalformedMessageError extends Error {
  override readonly name = "MalformedMessageError";
}

function demand(holds: boolean, what: string): asserts holds {
  if (!holds) throw new MalformedMessageError(`Malformed message: ${what}.`);
}

/** A codec that checks received messages. */
function checked<Message>(codec: Codec<Message>, check: (message: Message) => void): Codec<Message> {
  return {
    encode: (message, writer) => codec.encode(message, writer),
    decode(input, length) {
      const message = codec.decode(input, length);
      check(message);
      return message;
    },
  };
}

/** A codec that drops the messages of nodes that disagree on `merge`, because a replica without it would drop merged values. */
export function withMergeFlag<Message extends { readonly merges?: boolean | undefined }>(
  codec: Codec<Message>,
  merges: boolean,
  differs: () => void,
): Codec<Message> {
  return {
    encode: (message, writer) => codec.encode(merges ? { ...message, merges } : message, writer),
    decode(input, length) {
      const message = codec.decode(input, length);
      const agrees = (message.merges ?? false) === merges;
      if (!agrees) differs();
      demand(agrees, "the sender differs in the option merge");
      return message;
    },
  };
}

export function dhtCodec(limits: WireLimits): Codec<DhtMessage> {
  return checked(DhtMessage, ({ kind }) => {
    switch (kind?.$case) {
      case "write":
      case "held":
        for (const entry of kind.value.entries) checkEntry(entry, limits);
        return;
      case "written":
        checkTime(kind.value.retryWallMs);
        return kind.value.newer.forEach(checkStamp);
      case "read":
        return;
      case "compare":
        kind.value.handoff?.horizons.forEach(checkHorizon);
        kind.value.handoff?.spans.forEach(checkSpan);
        kind.value.handoff?.ownSpans.forEach(checkSpan);
        return kind.value.ranges.forEach(checkRange);
      case "compared":
        checkTime(kind.value.table?.oldMs);
        kind.value.table?.complete.forEach(checkSpan);
        kind.value.table?.inherited.forEach(checkSpan);
        for (const { parts, versions, horizons } of kind.value.differences) {
          horizons.forEach(checkHorizon);
          parts.forEach(checkRange);
          for (const { stamp } of versions) checkStamp(stamp);
        }
        return;
      default:
        demand(false, "the message is empty");
    }
  });
}

const addressLengthMax = 1_024;

export function kademliaCodec(limits: WireLimits & { readonly contacts: number }): Codec<KademliaMessage> {
  return checked(KademliaMessage, ({ kind, address }) => {
    demand(address.length <= addressLengthMax, "an address is too long");
    if (kind?.$case === "search") checkIdentifier(kind.value.id);
    else if (kind?.$case === "nearby") {
      const { contacts, entry, forgottenMs, seenWallMs } = kind.value;
      checkTime(forgottenMs);
      checkTime(seenWallMs);
      demand(contacts.length <= 2 * limits.contacts, "there are too many contacts");
      contacts.forEach(checkContact);
      if (entry) checkEntry(entry, limits);
    } else if (kind?.$case === "store") for (const entry of kind.value.entries) checkEntry(entry, limits);
    else if (kind?.$case === "stored") kind.value.newer.forEach(checkStamp);
    else demand(false, "the message is empty");
  });
}

export function chordCodec(successors: number): Codec<ChordMessage> {
  return checked(ChordMessage, (message) => {
    const { kind } = message;
    demand(kind !== undefined, "the message is empty");
    if (kind.$case === "find") checkIdentifier(kind.value);
    const contacts = contactsIn(message);
    demand(contacts.length <= Math.max(4, successors + 1), "there are too many contacts");
    // An unused entry has an identifier but no node.
    for (const contact of contacts)
      if (contact.node === "") checkIdentifier(contact.id);
      else checkContact(contact);
  });
}

export function contactsIn({ kind }: ChordMessage): readonly Contact[] {
  if (kind?.$case === "before") return [kind.value, ...kind.value.behind];
  if (kind?.$case === "hop") return kind.value.contacts;
  if (kind?.$case !== "pointers") return [];
  const { predecessor, successors } = kind.value;
  return predecessor ? [predecessor, ...successors] : successors;
}

function checkIdentifier(id: number): void {
  demand(id < 2 ** identifierBits, "an identifier is out of range");
}

/** The identifier is computed from the node's id, so that a node cannot choose its place. */
function checkContact(contact: Contact): void {
  demand(isNodeId(contact.node) && contact.address.length <= addressLengthMax, "a contact is invalid");
  contact.id = identifierOf(contact.node);
}

function checkEntry(entry: Entry, { keyLengthMax, valueBytesMax, siblings, exceeded }: WireLimits): void {
  checkStamp(entry.stamp);
  for (const stamp of [entry.after, entry.confirmed, entry.since]) if (stamp) checkStamp(stamp);
  if (entry.key.length > keyLengthMax || entry.value.length > valueBytesMax) exceeded?.(entry);
  demand(entry.key !== "" && entry.key.length <= keyLengthMax, "a key is empty or too long");
  demand(entry.value.length <= valueBytesMax, `a value has ${entry.value.length} bytes`);
  // The core decodes siblings to merge them, and an error there would stop the node.
  if (siblings) siblingsIn(entry);
  // Copied, because a view would keep the whole received frame in memory.
  entry.value = new Uint8Array(entry.value);
}

function checkStamp(stamp: Stamp | undefined): void {
  const isInRange = stamp !== undefined && stamp.wallMs < 2 ** 48 && stamp.logical < 2 ** 16;
  demand(isInRange, "a timestamp is out of range");
}

function checkTime(wallMs = 0): void {
  demand(wallMs < 2 ** 48, "a timestamp is out of range");
}

function checkSpan({ from, to }: Span): void {
  demand(from < to && to <= 2 ** identifierBits, "a span is out of range");
}

function checkHorizon(horizon: Horizon): void {
  checkSpan(horizon);
  checkTime(horizon.wallMs);
}

function checkRange({ after, upTo }: Range): void {
  checkIdentifier(after);
  checkIdentifier(upTo);
}

export function multicastCodec(groupLengthMax: number, messageBytesMax: number): Codec<MulticastMessage> {
  return checked(MulticastMessage, ({ group, kind }) => {
    demand(kind !== undefined, "the message is empty");
    demand(group !== "" && group.length <= groupLengthMax, "the name of a group is empty or too long");
    if (kind.$case !== "post" && kind.$case !== "parcel") return;
    const { payload } = kind.value;
    demand(payload.length <= messageBytesMax, `a message has ${payload.length} bytes`);
    kind.value.payload = new Uint8Array(payload);
  });
}
