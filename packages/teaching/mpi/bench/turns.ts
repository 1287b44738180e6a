/** Enough repetitions for a stable result, fewer for long messages. */
export const turnsOf = (bytes: number, repeats: number): number =>
  Math.max(3, Math.min(2_000, Math.round((repeats * 1e8) / (bytes + 1e5))));
