import { concatBytes } from "@coterie/host";

/** More bytes than this might not fit into a string. */
const pieceBytesMax = 2 ** 29;

/**
 * Joins the chunks of a snapshot, unless they are too large for a string. Many state machines write their state as a single
 * chunk and expect a single chunk in `restore`, but a larger snapshot is stored in several chunks.
 */
export async function* inOnePiece(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let held: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes <= pieceBytesMax) continue;
    yield* held;
    held = [];
  }
  if (held.length > 0) yield concatBytes(held);
}
