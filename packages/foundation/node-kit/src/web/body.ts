import type { IncomingMessage } from "node:http";

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Node closes a connection without keep-alive right after the response. A client that is still sending would miss it. */
const DROPPED_BYTES_MAX = 4 << 20;

async function collect(chunks: Chunks, bytesMax: number, readMax: number): Promise<Buffer | undefined> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > readMax) break;
    if (bytes <= bytesMax) kept.push(chunk);
  }
  return bytes > bytesMax ? undefined : Buffer.concat(kept);
}

/** Reads a body, and counts its bytes as they arrive. Returns undefined, without the rest, if it has more than `bytesMax`. */
export function readChunks(chunks: Chunks, bytesMax: number): Promise<Buffer | undefined> {
  return collect(chunks, bytesMax, bytesMax);
}

/** Like `readChunks`. The rest of a long body is dropped, and the connection stays open for the response. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  const { connection = "", "content-length": length } = request.headers;
  const readMax = bytesMax + (/close/i.test(connection) ? DROPPED_BYTES_MAX : 0);
  const body =
    Number(length) > readMax
      ? undefined
      : await collect(request.iterator({ destroyOnReturn: false }), bytesMax, readMax);
  request.resume();
  return body;
}
