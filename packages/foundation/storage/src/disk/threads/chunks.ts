export function lengthOf(chunks: readonly Uint8Array[]): number {
  let length = 0;
  for (const chunk of chunks) length += chunk.length;
  return length;
}

/** Views of up to `lengthMax` bytes of the chunks, after the first `skipped` bytes. */
export function sliceOf(chunks: readonly Uint8Array[], skipped: number, lengthMax: number): Uint8Array[] {
  const views: Uint8Array[] = [];
  for (let i = 0, from = skipped; i < chunks.length && from + lengthMax > 0; from -= chunks[i++]!.length)
    if (from < chunks[i]!.length) views.push(chunks[i]!.subarray(Math.max(0, from), from + lengthMax));
  return views;
}
