import type { Release } from "../../src/core/release.ts";

/** Stores the cluster's record and its backups below the floor. */
export const formerRelease: Release = {
  name: "1.2.0",
  floor: 7,
  latest: 7,
  versions: { 7: { format: 3, release: "0.5.0" } },
};
