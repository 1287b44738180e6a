import { Writer } from "../bytes/writer.ts";
import { type Version, writeVersion } from "../sequence/version.ts";

/** How often history has been discarded, and the version at which it was last discarded. */
export interface Epoch {
  readonly number: number;
  /** A digest of all versions at which history was discarded. It differs if replicas discarded history independently. */
  readonly mark: number;
  /** The version at which history was last discarded. */
  readonly base: Version;
}

export const FIRST_EPOCH: Epoch = { number: 0, mark: 0, base: new Map() };

/**
 * The epoch that begins when history before version `base` is discarded. Version 1 kept other marks of rich texts, so its epochs
 * have another digest.
 */
export function epochAfter(epoch: Epoch, base: Version, isLegacy = false): Epoch {
  const writer = new Writer();
  writer.uint(epoch.mark);
  writeVersion(writer, base);
  if (!isLegacy) writer.byte(2);
  const sealed = writer.sealed();
  const mark = new DataView(sealed.buffer, sealed.byteOffset).getUint32(sealed.length - 4);
  return { number: epoch.number + 1, mark, base };
}
