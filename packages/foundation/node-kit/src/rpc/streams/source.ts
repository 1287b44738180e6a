import type { NodeId } from "@coterie/ports";
import { InvalidOptionError } from "../../transport-errors.ts";
import { isBytes } from "../../values/value-kind.ts";

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * Yields the bytes of a stream, starting at an offset, in pieces of any length. May be called again for the same bytes, to
 * resume the stream. `signal` is aborted when the reader has stopped. The pieces are not copied, so the source must not modify
 * them afterwards.
 */
export type StreamSource = (
  offset: number,
  request: { readonly from: NodeId; readonly signal: AbortSignal },
) => Pieces;

/** A `StreamSource` that may also return its bytes in one piece, or a promise. */
export type OfferedSource = (
  ...request: Parameters<StreamSource>
) => Pieces | Uint8Array | PromiseLike<Pieces | Uint8Array>;

/** A source may need this many times `silenceMs` for a piece. After that it may hang, so the reader starts it again. */
export const sourceSilencesMax = 12;

/** Whether the source has no way to read its offset. No overlap would show that to a reader that begins above 0. */
export function ignoresOffset(source: OfferedSource): boolean {
  // `length` counts neither default nor rest parameters.
  const text = Function.prototype.toString.call(source);
  return source.length === 0 && /^[^(=]*\(\s*\)/.test(text) && !/arguments|\[native code\]/.test(text);
}

/** The pieces in the result of a source, still unchecked. */
export function piecesOf(result: unknown): AsyncIterable<unknown> | Iterable<unknown> {
  if (ArrayBuffer.isView(result)) return [result];
  const object = Object(result);
  if (object[Symbol.asyncIterator] || object[Symbol.iterator]) return object;
  return typeof object.then === "function" ? promisedPieces(object) : [result];
}

async function* promisedPieces(result: PromiseLike<unknown>): AsyncGenerator<unknown> {
  yield* piecesOf(await result);
}

/** Throws `InvalidOptionError` if the piece holds anything but bytes. */
export function bytesOf(piece: unknown): Uint8Array {
  if (isBytes(piece)) return piece;
  const { length, buffer, byteOffset, byteLength } = Object(piece);
  const type = Object.prototype.toString.call(piece).slice(8, -1);
  if (type === "ArrayBuffer") return new Uint8Array(piece as ArrayBuffer);
  if (ArrayBuffer.isView(piece) && length === byteLength) return new Uint8Array(buffer, byteOffset, length);
  if (length === 0 && typeof piece !== "function") return new Uint8Array(0);
  throw new InvalidOptionError(
    `the source has produced a value of type ${type}: return or yield a Buffer or a Uint8Array`,
  );
}
