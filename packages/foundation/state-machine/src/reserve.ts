// A group refuses new work at its limit. Beyond the limit, it has a reserve for running work, whose end frees space.
// These rules decide on replicated commands, so a change needs a new command version.

/** The size of the reserve that begins at `start`. Even a small group has room for the largest command. */
export function reserveOf(start: number): number {
  return Math.max(Math.floor(start / 4), 2 ** 21);
}

/**
 * Where the reserve begins after a change of the limit. If the limit has fallen below the data, it begins at the data. It then never
 * moves up, because each change would grant another reserve.
 */
export function reserveStartOf(limit: number, usedBytes: number, before: number = usedBytes): number {
  return Math.max(limit, Math.min(usedBytes, before));
}
