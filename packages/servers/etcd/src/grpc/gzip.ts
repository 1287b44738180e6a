import { gunzipSync } from "node:zlib";
import type { Headers } from "./headers.ts";
import { statusOf } from "./status.ts";

/** Returns a decompressed message, or the status with which the call must end. */
export function decompress(
  headers: Headers,
  message: Buffer,
  bytesMax: number,
): Buffer | readonly [code: number, text: string] {
  const encoding = headers.get("grpc-encoding") ?? "identity";
  if (encoding !== "gzip")
    return [statusOf("Unimplemented"), `messages compressed with "${encoding}" are not supported: use gzip`];
  try {
    return gunzipSync(message, { maxOutputLength: bytesMax });
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE"
      ? [
          statusOf("ResourceExhausted"),
          `grpc: received message after decompression larger than max ${bytesMax}`,
        ]
      : [statusOf("Internal"), "grpc: failed to decompress the received message"];
  }
}
