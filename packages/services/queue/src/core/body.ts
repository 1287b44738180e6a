/** A message body. A string with one character per byte takes a third of the memory of a small buffer. */
export type Body = string & { readonly kind: unique symbol };

/** V8 keeps an array of up to this size in its heap. Asking for its `buffer` takes longer than a copy. */
const inHeapBytesMax = 64;

export function bodyOf(bytes: Uint8Array): Body {
  if (bytes.length <= inHeapBytesMax) return Buffer.from(bytes).toString("latin1") as Body;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1") as Body;
}

export function bytesOf(body: Body): Uint8Array {
  const bytes = new Uint8Array(body.length);
  Buffer.from(bytes.buffer).write(body, "latin1");
  return bytes;
}

/** Faster than `bytesOf`, but the result shares its memory with other buffers. Use it only for decoding. */
export function pooledBytesOf(body: Body): Uint8Array {
  return Buffer.from(body, "latin1");
}
