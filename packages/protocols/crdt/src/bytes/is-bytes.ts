/** Like `instanceof Uint8Array`, also for a value of another realm, such as a `Buffer` in a test under Jest. */
export const isBytes = (value: unknown): value is Uint8Array =>
  value instanceof Uint8Array ||
  (ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array");
