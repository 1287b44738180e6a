import { type Document, schema } from "@coterie/crdt";

/** The schema of the shared texts, by name. */
export const texts = schema.record(schema.text());
export type SharedTexts = Document<typeof texts>;

/** The maximum length of one text. */
export const textLengthMax = 100_000;

/** Limits for all texts together, including deleted characters. Changes that exceed a limit are rejected. */
export const limits = { partsMax: 256, elementsMax: 4_000_000, replicasMax: 65_536 } as const;

/** A message between two replicas: the sender's version, and changes that the receiver lacks. */
export interface Exchanged {
  readonly version: Uint8Array;
  /** Undefined when there are no changes. */
  readonly update: Uint8Array | undefined;
}

const lengthBytes = 4;

/** Encodes the length of the version, the version and the update. */
export function encodeExchanged({ version, update = new Uint8Array(0) }: Exchanged): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(lengthBytes + version.length + update.length);
  new DataView(bytes.buffer).setUint32(0, version.length);
  bytes.set(version, lengthBytes);
  bytes.set(update, lengthBytes + version.length);
  return bytes;
}

/** Throws a `RangeError` for truncated input. */
export function decodeExchanged(bytes: Uint8Array): Exchanged {
  const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(0);
  const end = lengthBytes + length;
  if (end > bytes.length) throw new RangeError("The input ends within the version.");
  return {
    version: bytes.slice(lengthBytes, end),
    update: end < bytes.length ? bytes.slice(end) : undefined,
  };
}
