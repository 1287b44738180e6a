// The cluster version says what nodes, clients and backups may write. See "Changing a format" in docs/formats.md.
import type { DataFormat } from "@coterie/host/internal";

export interface Release {
  readonly name: string;
  /** The highest cluster version that this release can read and write. */
  readonly latest: number;
  /** For each cluster version: the format of its folders and backups, and the first release that has it. */
  readonly versions: Readonly<Record<number, DataFormat>>;
}

/** No release can write a lower version. So an older cluster rises to this one as soon as its last node is upgraded. */
export const oldestWritable = 5;

export const thisRelease: Release = {
  // `npm run release:version` sets the name.
  name: "1.2.0",
  latest: 7,
  versions: {
    5: { format: 1, release: "0.3.0" },
    6: { format: 2, release: "0.4.0" },
    7: { format: 3, release: "0.5.0" },
  },
};
