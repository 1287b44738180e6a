import { chmodSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Disk } from "@coterie/ports";
import { listFiles, setLeftoversAside } from "./leftovers.ts";

/**
 * The file `host/stamp-N`, by which a node recognizes a copy of its folder: a copy has another creation time. Each start and each
 * close gives the file a new name, so a backup that is written over the folder has to create its stamp again.
 */
export interface Stamp {
  readonly number: number;
  /** The file's creation time. Undefined if the file system had none. */
  readonly born: string | undefined;
}

/** The creation time of a file in the folder, or undefined if the file system has none that can be trusted. */
export type BirthOf = (path: string) => Promise<string | undefined>;

/** File times advance in steps of up to 16 ms. */
const probesMax = 25;
const probeEveryMs = 2;

const pathOf = (number: number): string => `host/stamp-${number}`;

async function stampsOn(disk: Disk): Promise<{ readonly path: string; readonly number: number }[]> {
  return (await disk.list("host")).flatMap((name) => {
    const number = /^stamp-(\d+)(?:-closed)?$/.exec(name)?.[1];
    return number === undefined ? [] : [{ path: `host/${name}`, number: Number(number) }];
  });
}

/** Durably creates the stamp that follows `last`. The last one must stay until the folder's identity names the new one. */
export async function nextStamp(disk: Disk, last: Stamp | undefined, birthOf: BirthOf): Promise<Stamp> {
  const number = (last?.number ?? 0) + 1;
  // An interrupted start may have left this file, possibly under another owner.
  await disk.remove(pathOf(number));
  await using file = await disk.open(pathOf(number), { create: true });
  const born = await birthOf(pathOf(number));
  // On macOS and FreeBSD, a copy that keeps file times is created at the original's modification time. So that time must be later.
  // The first call of `birthOf` has waited until file times have advanced. A hole needs no space on a full disk.
  if (born !== undefined) await file.truncate(1);
  await file.sync();
  await disk.syncFolder("host");
  return { number, born };
}

/** Whether the files show that this is not the folder in which `last` was created, or that it has gone back to that time. */
export async function contradicts(disk: Disk, last: Stamp | undefined, birthOf: BirthOf): Promise<boolean> {
  const stamps = await stampsOn(disk);
  // Only the next stamp can be left by an interrupted start. Any later one is from a run that the identity has forgotten.
  const next = (last?.number ?? 0) + 1;
  if (stamps.some(({ path, number }) => number >= next && path !== pathOf(next))) return true;
  if (last === undefined) return false;
  const [own, ...others] = stamps.filter(({ number }) => number === last.number);
  if (own === undefined || others.length > 0) return true;
  return last.born !== undefined && last.born !== ((await birthOf(own.path)) ?? last.born);
}

export async function removeOtherStamps(disk: Disk, kept: Stamp): Promise<void> {
  for (const { path } of await stampsOn(disk)) if (path !== pathOf(kept.number)) await disk.remove(path);
  await disk.syncFolder("host");
}

/** Call this after the node's last write. A rename keeps the creation time, and either name is valid after a crash. */
export function closeStamp(disk: Disk, { number }: Stamp): Promise<void> {
  return disk.rename(pathOf(number), `${pathOf(number)}-closed`);
}

/** Call this before `closeStamp`. Without the list, a copy of the folder only keeps its leftovers. */
export function listFilesIn(directory: string, { number }: Stamp): void {
  try {
    listFiles(directory, pathOf(number));
  } catch {}
}

/** If a copy of a closed folder was written over another one, sets the other one's files aside. Returns how many there were. */
export async function tidyCopy(disk: Disk, directory: string, last: Stamp | undefined): Promise<number> {
  if (last === undefined || (await stampsOn(disk)).length < 2) return 0;
  return setLeftoversAside(directory, `${pathOf(last.number)}-closed`);
}

/** Reads creation times. The first call tests the file system, and must name a file that this process has created. */
export function birthsIn(directory: string): BirthOf {
  let isTrusted: boolean | undefined;
  return async (path) => {
    const file = join(directory, path);
    isTrusted ??= await hasCreationTime(file);
    return isTrusted ? String(statSync(file, { bigint: true }).birthtimeNs) : undefined;
  };
}

/** Where `statx` is refused, as in some containers, Node reports the change time instead. A `chown` would then make a copy. */
async function hasCreationTime(file: string): Promise<boolean> {
  const before = statSync(file, { bigint: true });
  for (let probe = 0; probe < probesMax && before.birthtimeNs > 0n; probe++) {
    try {
      chmodSync(file, Number(before.mode) & 0o777);
    } catch {
      return false;
    }
    const after = statSync(file, { bigint: true });
    if (after.ctimeNs !== before.ctimeNs) return after.birthtimeNs === before.birthtimeNs;
    await sleep(probeEveryMs);
  }
  return false;
}
