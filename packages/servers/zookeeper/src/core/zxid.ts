// As in ZooKeeper, a zxid consists of the leader's epoch and a counter of 32 bits. A full counter overflows into the epoch.
// A zxid must stay a safe integer, so an epoch has only 21 bits. But a recovery skips more than 2^20 terms.

/** Up to here, the epoch is the term. That includes the terms after a first recovery. */
const exactMax = 3 * 2 ** 19;
/** Fewer than an adoption or a recovery skips, so that their zxids exceed those of the abandoned writes. */
const termsPerEpoch = 1_024;
/** Leaves room for 2^48 transactions, however many terms follow. */
const epochMax = 2 ** 21 - 2 ** 16;

/** The zxid from which the transactions of a term count, unless earlier ones have passed it. */
export function firstZxidOf(term: number): number {
  const epoch = term <= exactMax ? term : exactMax + Math.floor((term - exactMax) / termsPerEpoch);
  return Math.min(epoch, epochMax) * 2 ** 32;
}
