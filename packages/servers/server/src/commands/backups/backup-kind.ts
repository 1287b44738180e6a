/** The beginning of a backup of `openCluster`. */
const clusterTitle = "coterie cluster backup ";

export interface OpenedBackup {
  /** Whether the backup is from `openCluster`, not from `coterie node`. */
  readonly isOfCluster: boolean;
  /** All bytes, from the beginning. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** Finds out from its first bytes which kind of backup a stream contains. */
export async function openBackup(source: AsyncIterable<Uint8Array>): Promise<OpenedBackup> {
  const rest = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < clusterTitle.length) {
    const { done, value } = await rest.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  return { isOfCluster: head.toString("latin1", 0, clusterTitle.length) === clusterTitle, chunks: chunks() };
}
