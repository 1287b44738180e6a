// `host/identity` as Coterie 1.x wrote it, without a stamp.
import { utimesSync } from "node:fs";
import { join } from "node:path";
import type { Disk } from "@coterie/ports";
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

/** Makes rsync replace the lock when it writes a backup of 1.x over the folder. Only the file's owner can set its time. */
export function touchLock(directory: string): void {
  const now = new Date();
  try {
    // An asynchronous call would wait for Node's pool, which the program may have filled.
    utimesSync(join(directory, "host/lock"), now, now);
  } catch {}
}

/** Whether `adoptFolder` has led to the last restore. After the next start, only its marker has recorded that. */
export async function wasAdoptedUnstamped({ lineage }: UnstampedOwner, disk: Disk): Promise<boolean> {
  return lineage?.copied !== true && (await disk.list("host")).includes("adopted");
}
