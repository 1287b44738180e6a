import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { inTurns } from "@coterie/log-engine";
import type { Clock } from "@coterie/ports";

/*
 * Compressed data is a series of blocks. A block has a length (32 bits, little endian) and that many bytes of Brotli. A block takes
 * about a millisecond, so the event loop stays free without the thread pool, whose timing a simulation cannot repeat.
 */
const blockBytes = 2 ** 17;
const options = { params: { [constants.BROTLI_PARAM_QUALITY]: 1, [constants.BROTLI_PARAM_LGWIN]: 18 } };

export function compress(clock: Clock, bytes: Uint8Array): Promise<Uint8Array[]> {
  const blocks = async function* (): AsyncIterable<Uint8Array> {
    for (let at = 0; at < bytes.length; at += blockBytes) {
      const block = brotliCompressSync(bytes.subarray(at, at + blockBytes), options);
      const length = Buffer.alloc(4);
      length.writeUInt32LE(block.length);
      yield* [length, block];
    }
  };
  return collect(clock, blocks());
}

/** The bytes must be authenticated. */
export async function decompress(clock: Clock, bytes: Buffer): Promise<Buffer> {
  const blocks = async function* (): AsyncIterable<Uint8Array> {
    for (let at = 0; at < bytes.length;) {
      const end = at + 4 + bytes.readUInt32LE(at);
      yield brotliDecompressSync(bytes.subarray(at + 4, end), { maxOutputLength: blockBytes });
      at = end;
    }
  };
  return Buffer.concat(await collect(clock, blocks()));
}

async function collect(clock: Clock, blocks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for await (const block of inTurns(clock, blocks)) all.push(block);
  return all;
}
