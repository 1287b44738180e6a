/** Frees a chunk that has its own buffer. Otherwise V8 scans its whole heap again and again during a large transfer. */
export function release({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && byteLength > 0 && byteLength === buffer.byteLength) buffer.transfer(0);
}
