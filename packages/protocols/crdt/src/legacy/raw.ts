/** Format 6, up to 1.2.0: a document and its later updates, as a program has kept them that could not decode all parts. */
import { isBytes } from "../bytes/is-bytes.ts";
import { Reader } from "../bytes/reader.ts";
import { DOCUMENT, UPDATE } from "../document/formats/head.ts";
import { CorruptBytesError } from "../errors.ts";
import { type Compression, inflate } from "../sequence/formats/body.ts";

const RAW_FORMAT = 6;
const COMPRESSED = 1;

/** The updates are in an order in which they can be applied. */
export interface RawData {
  readonly document: Uint8Array;
  readonly updates: readonly Uint8Array[];
}

/** Undefined for any other format. */
export function readRaw(bytes: Uint8Array, compression: Compression | undefined): RawData | undefined {
  if (!isBytes(bytes) || bytes[1] !== RAW_FORMAT || (bytes[0] !== DOCUMENT && bytes[0] !== UPDATE))
    return undefined;
  const reader = Reader.sealed(bytes);
  reader.raw(2);
  const flags = reader.byte();
  if (flags > COMPRESSED) throw new CorruptBytesError("they have unknown flags");
  const body = flags === COMPRESSED ? inflate(reader, compression) : reader;
  const [document, updates] = [body.block(), Array.from({ length: body.count(1) }, () => body.block())];
  body.finish();
  return { document, updates };
}
