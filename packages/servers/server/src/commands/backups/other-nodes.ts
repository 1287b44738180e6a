export interface RecoverOptions {
  readonly directory: string;
  readonly id: string;
  /** The surviving voters. Default: only this node. */
  readonly voters?: readonly string[] | undefined;
  /** Whether to make the changes, instead of only printing them. */
  readonly acceptLoss: boolean;
}

/** Lets the commands also serve a kind of node that has its own formats. */
export interface OtherNodes {
  /** Reads a backup to its end, and describes its contents. Throws an error with the code `BACKUP` if it is incomplete. */
  checkBackup(chunks: AsyncIterable<Uint8Array>): Promise<string>;
  /** Resolves with false if the folder belongs to `openCluster`. */
  recover(options: RecoverOptions): Promise<boolean>;
}
