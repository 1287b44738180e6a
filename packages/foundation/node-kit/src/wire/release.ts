/**
 * Releases the memory of bytes that have their own buffer, such as a part of a ZeroMQ message. Their length is then 0. Bytes
 * that share a buffer are not changed.
 *
 * Without this, V8 would scan its whole heap after every 40 MB or so of messages, because it also counts memory outside its
 * heap, where the messages are. With 64 KiB messages, that is half of the cost of receiving, and causes frequent pauses.
 */
export function release(bytes: Uint8Array): void {
  const { buffer, byteLength } = bytes;
  const whole = buffer instanceof ArrayBuffer && byteLength > 0 && byteLength === buffer.byteLength;
  if (whole) buffer.transfer(0);
}
