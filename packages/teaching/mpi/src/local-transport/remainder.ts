import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";

// A process that ends leaves the bytes that a socket has not accepted yet in a file. The reader continues with this file when
// the socket has closed, so the writer need not wait for a reader that computes.

const offsetBytes = 8;

/** The file for one reader, next to the writer's socket. */
export const remainderPath = (socket: string, reader: number): string => `${socket}.${reader}`;

/** `offset`: the position of the first chunk in the socket's stream. Returns `false` if the file cannot be written. */
export function writeRemainder(path: string, offset: number, chunks: readonly Uint8Array[]): boolean {
  const head = Buffer.alloc(offsetBytes);
  head.writeDoubleLE(offset);
  try {
    writeFileSync(`${path}.new`, Buffer.concat([head, ...chunks]), { mode: 0o600 });
    renameSync(`${path}.new`, path);
    return true;
  } catch {
    return false;
  }
}

/** Returns the bytes after the first `received` bytes of the stream, and deletes the file. */
export function takeRemainder(path: string, received: number): Buffer | undefined {
  try {
    const bytes = readFileSync(path);
    rmSync(path);
    const skipped = received - bytes.readDoubleLE();
    return skipped < 0 ? undefined : bytes.subarray(offsetBytes + skipped);
  } catch {
    return undefined;
  }
}
