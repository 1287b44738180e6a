import { openSealed, Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidArgumentError } from "../../errors.ts";
import { COMPRESSED, DOCUMENT, DOCUMENT_FORMAT, WITH_HISTORY } from "./document.ts";

/** Compression functions, such as `deflateRawSync` and `inflateRawSync` of `node:zlib`. */
export interface Compression {
  compress(bytes: Uint8Array): Uint8Array;
  /** `bytesMax` is the decompressed size stated in the document. Use it as the limit of the decompressor. */
  decompress(bytes: Uint8Array, bytesMax: number): Uint8Array;
}

export interface EncodeOptions {
  /** Include all removed content that was kept. Default false. */
  readonly history?: boolean;
  readonly compression?: Compression;
}

/** Documents may state a decompressed size up to this limit, regardless of their compressed size. */
const INFLATED_BYTES_MAX = 1 << 28;

/** The position of the flags byte, after kind, format and tag. */
const FLAGS_AT = 3;

/**
 * Whether a document was encoded with these options. Returns false for compressed documents, because they may have been
 * compressed with other functions.
 */
export function isWritten(bytes: Uint8Array, { history = false, compression }: EncodeOptions): boolean {
  return compression === undefined && bytes[FLAGS_AT] === (history ? WITH_HISTORY : 0);
}

/** Encodes a document from its header and its body. The flags in the header tell whether the document is compressed. */
export function sealBody(
  header: readonly number[],
  body: Uint8Array,
  compression: Compression | undefined,
): Uint8Array {
  const writer = new Writer(body.length + 16);
  for (const byte of header) writer.byte(byte);
  if (compression === undefined) writer.raw(body);
  else {
    writer.uint(body.length);
    writer.raw(compression.compress(body));
  }
  return writer.sealed();
}

/** The body of a document, after checking its checksum and header. */
export function bodyOf(
  bytes: Uint8Array,
  tag: number,
  compression: Compression | undefined,
): { readonly body: Reader; readonly history: boolean } {
  const reader = openSealed(bytes, DOCUMENT, DOCUMENT_FORMAT, "they are not a document");
  if (reader.byte() !== tag) throw new CorruptBytesError("they hold another type of sequence");
  const flags = reader.byte();
  if (flags > (WITH_HISTORY | COMPRESSED)) throw new CorruptBytesError("they have unknown flags");
  const body = flags & COMPRESSED ? inflate(reader, compression) : reader;
  return { body, history: (flags & WITH_HISTORY) !== 0 };
}

/** The decompressed body of a document. */
export function inflate(reader: Reader, compression: Compression | undefined): Reader {
  if (compression === undefined)
    throw new InvalidArgumentError("The document is compressed: pass the compression it was encoded with.");
  const size = reader.uint();
  const packed = reader.raw(reader.left);
  // Deflate compresses data by a factor of at most 1,032, but other algorithms are far better at compressing repetitive text.
  // Larger factors are therefore accepted, up to a fixed size.
  if (size > Math.max(1100 * packed.length + 64, INFLATED_BYTES_MAX))
    throw new CorruptBytesError("the stated size is invalid");
  let body: Uint8Array;
  try {
    body = compression.decompress(packed, size);
  } catch (cause) {
    throw new CorruptBytesError("the compressed part is invalid", { cause });
  }
  if (body.length !== size) throw new CorruptBytesError("the compressed part does not have the stated size");
  return new Reader(body);
}
