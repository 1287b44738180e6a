/** A message body. A string with one character per byte takes a third of the memory of a small buffer. */
export type Body = string & { readonly kind: unique symbol };

export function bodyOf(bytes: Uint8Array): Body {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1") as Body;
}

export function bytesOf(body: Body): Uint8Array {
  const bytes = new Uint8Array(body.length);
  Buffer.from(bytes.buffer).write(body, "latin1");
  return bytes;
}
