// The cluster version says what nodes, clients and backups may write. See "Changing a format" in docs/formats.md.
import { formatFloor } from "@coterie/host/internal";
import type { DataFormat } from "@coterie/node-kit/internal";

export interface Release {
  readonly name: string;
  /** The lowest cluster version that this release writes. Each start raises a cluster to it. */
  readonly floor: number;
  /** The highest cluster version that this release can read and write. */
  readonly latest: number;
  /** For each cluster version: the format of its folders and backups, and the first release that has it. */
  readonly versions: Readonly<Record<number, DataFormat>>;
}

/** Every node that can connect has this cluster version, so a member that is down is presumed to have it too. */
export const floorVersion = 8;

export const thisRelease: Release = {
  // `npm run release:version` sets the name.
  name: "2.0.0",
  floor: floorVersion,
  latest: floorVersion,
  versions: { [floorVersion]: formatFloor },
};
