import { fileDisk, lockFolder } from "@coterie/storage";
import { FolderInUseError, isDiskFull } from "@coterie/storage/errors";
import { demandKnownFormat, formatFloor, formatOf, raiseFormat } from "./data-format.ts";
import { touchLock } from "./legacy/unstamped-folder.ts";
import { withReserve } from "./reserve.ts";

/** Whether a node has run on the folder, but none of this major release. Changes nothing on the disk. */
export async function awaitsUpgrade(directory: string): Promise<boolean> {
  const disk = fileDisk(directory);
  const isUsed = (await disk.list("host")).some((name) => name.startsWith("identity"));
  return isUsed && (await formatOf(disk)) < formatFloor.format;
}

/**
 * Locks a node's folder and writes its marker, which must precede every other change. `check` runs between the two, and can
 * throw to leave the folder as it was. Throws `NewerDataError`, and the errors of `lockFolder`.
 */
export async function takeFolder(
  directory: string,
  lost?: (error: FolderInUseError) => void,
  check?: () => Promise<void>,
  riskUnlockedFolder?: boolean,
): Promise<AsyncDisposable> {
  const disk = fileDisk(directory);
  await demandKnownFormat(disk, directory);
  const lock = await lockFolder(directory, lost, { riskUnlockedFolder }).catch(async (cause: unknown) => {
    if (!(cause instanceof FolderInUseError && (await awaitsUpgrade(directory)))) throw cause;
    throw new FolderInUseError(directory, {
      cause,
      advice: `That process runs Coterie 1.x, which cannot run together with this release. Stop all processes of 1.x first. See "From 1.x" in the manual's page on upgrades.`,
    });
  });
  try {
    // The previous holder may have raised the format since the first look.
    await demandKnownFormat(disk, directory);
    await check?.();
    await raiseFormat({ disk }).catch((error: unknown) => {
      if (!isDiskFull(error)) throw error;
      return withReserve(disk, () => raiseFormat({ disk }));
    });
    touchLock(directory);
    return lock;
  } catch (error) {
    await lock[Symbol.asyncDispose]();
    throw error;
  }
}
