// What browsers lack of `Buffer`. In Node.js, these functions use its native code.
const NodeBuffer: typeof Buffer | undefined = globalThis.Buffer;

/** Returns -1, 0 or 1, as `Buffer.compare` does. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  if (NodeBuffer) return NodeBuffer.compare(a, b);
  const length = Math.min(a.length, b.length);
  let i = 0;
  // A journal compares whole segments with zeros, so equal parts are skipped four bytes at a time.
  if (length >= 1_024 && a.byteOffset % 4 === 0 && b.byteOffset % 4 === 0) {
    const x = new Int32Array(a.buffer, a.byteOffset, length >>> 2);
    const y = new Int32Array(b.buffer, b.byteOffset, length >>> 2);
    while (i < x.length && x[i] === y[i]) i++;
    i *= 4;
  }
  for (; i < length; i++) if (a[i] !== b[i]) return Math.sign(a[i]! - b[i]!);
  return Math.sign(a.length - b.length);
}

/** Whether both have the same bytes. For hashes and other short values, this is faster than a call of native code. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Copies the chunks into one new array. */
export function concatBytes(chunks: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  if (NodeBuffer) return NodeBuffer.concat(chunks);
  const whole = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  return whole;
}

/** The number of bytes of a text in UTF-8. */
export function utf8Length(text: string): number {
  return NodeBuffer ? NodeBuffer.byteLength(text) : new TextEncoder().encode(text).length;
}
