import { join } from "node:path";
import { parseSwitch, plainValue } from "@coterie/options";
import type { Disk } from "@coterie/ports";
import { type DiskError, FolderInUseError, FolderLockError, InvalidOptionError } from "../errors.ts";
import { fileDisk } from "./file-disk.ts";
import { type FileLock, lockFile } from "./file-lock.ts";
import { lockSocketNames } from "./socket-lock.ts";
import { FileSystem } from "./threads/file-system.ts";

/** An empty file in the folder. It may be copied with the folder, and must not be removed. */
const lockPath = "host/lock";

/**
 * Locks a folder for this process, until the result is disposed of or the process ends in any way. `createHost` locks its own
 * folder; use this function in tools that work on the folder of a stopped node. `lost` is called if another process gets the
 * lock nevertheless. Throws `FolderInUseError`, `FolderLockError` and disk errors.
 *
 * There are two locks, both held by the kernel. The first is on a file in the folder, and holds across containers, mounts and
 * users of the operating system. The second consists of abstract sockets (Linux). Where files cannot be locked, as on
 * some network file systems, the call throws, unless `riskUnlockedFolder` is true. Its default is `COTERIE_RISK_UNLOCKED_FOLDER`.
 */
export async function lockFolder(
  directory: string,
  lost: (error: FolderInUseError) => void = () => {},
  { riskUnlockedFolder = riskInEnvironment() }: { readonly riskUnlockedFolder?: boolean | undefined } = {},
): Promise<AsyncDisposable> {
  const folder = await new FileSystem(directory).call("realpath", directory);
  const socket = await lockSocketNames(folder, directory);
  try {
    const file = await lockFileIn(folder, directory, () => lost(new FolderInUseError(directory)));
    if (file && !isHeld(file) && riskUnlockedFolder !== true)
      throw new FolderLockError(directory, { cause: file, advice: withoutLocks });
    let released: Promise<void> | undefined;
    const release = async (): Promise<void> => {
      if (isHeld(file)) file[Symbol.dispose]();
      await socket[Symbol.asyncDispose]();
    };
    return { [Symbol.asyncDispose]: () => (released ??= release()) };
  } catch (error) {
    await socket[Symbol.asyncDispose]();
    throw error;
  }
}

/** Returns the reason if files cannot be locked, and `undefined` if no lock is needed. */
async function lockFileIn(
  folder: string,
  directory: string,
  lost: () => void,
): Promise<FileLock | Error | undefined> {
  const disk = fileDisk(directory);
  try {
    await disk.createFolder("host");
    const lock = lockFile(join(folder, lockPath), lost);
    if (isHeld(lock)) return lock;
    // Some file systems that cannot lock report every file as locked by another process.
    if (lock === "held by another" && (await canLock(disk, folder))) throw new FolderInUseError(directory);
    // If the disk caused the failure, opening the file throws the disk's own error, which explains the cause best. Closing a
    // file would release this process's lock on it, but there is none here.
    await (await disk.open(lockPath, { create: true })).close();
    return lock === "held by another" ? new Error("not even a new file can be locked") : lock;
  } catch (error) {
    // On a read-only disk no lock is needed, because this process cannot damage the files.
    if ((error as DiskError).fault === "read-only") return undefined;
    throw error;
  }
}

/** Whether this process can lock a file that no other process uses. */
async function canLock(disk: Disk, folder: string): Promise<boolean> {
  const trial = `${lockPath}.${process.pid}.trial`;
  const lock = lockFile(join(folder, trial), () => {});
  if (isHeld(lock)) lock[Symbol.dispose]();
  await disk.remove(trial);
  return isHeld(lock);
}

function isHeld(lock: ReturnType<typeof lockFile> | undefined): lock is FileLock {
  return typeof lock === "object" && Symbol.dispose in lock;
}

function riskInEnvironment(): boolean {
  const value = plainValue(process.env.COTERIE_RISK_UNLOCKED_FOLDER ?? "");
  const isAccepted = parseSwitch(value || "false");
  if (isAccepted === undefined)
    throw new InvalidOptionError(
      `COTERIE_RISK_UNLOCKED_FOLDER must be true or false, not ${JSON.stringify(value)}`,
    );
  return isAccepted;
}

const withoutLocks =
  "use a file system that supports locks. If you make sure yourself that only one process uses the folder, set COTERIE_RISK_UNLOCKED_FOLDER=true, or pass riskUnlockedFolder: true to createHost.";
