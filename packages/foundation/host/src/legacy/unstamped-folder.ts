// `host/identity` as Coterie 1.x wrote it, without a stamp.
import type { Disk } from "@coterie/storage";
import type { ClusterIdentity } from "../cluster-identity.ts";
import type { BirthOf } from "../stamp.ts";

export interface UnstampedOwner {
  /** The creation time of `host/lock`, in nanoseconds. */
  readonly born?: string | undefined;
  readonly lineage?: ClusterIdentity;
}

export async function isUnstampedCopy({ born }: UnstampedOwner, birthOf: BirthOf): Promise<boolean> {
  return born !== undefined && born !== ((await birthOf("host/lock")) ?? born);
}

/** Whether `adoptFolder` has led to the last restore. After the next start, only its marker has recorded that. */
export async function wasAdoptedUnstamped({ lineage }: UnstampedOwner, disk: Disk): Promise<boolean> {
  return lineage?.copied !== true && (await disk.list("host")).includes("adopted");
}
