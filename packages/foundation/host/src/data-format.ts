import { type DataFormat, formatOf, readFormatMarker } from "@coterie/node-kit/internal";
import { type Disk, fileDisk, lockFolder } from "@coterie/storage";
import { FolderInUseError, isDiskFull } from "@coterie/storage/errors";
import { NewerDataError } from "./errors.ts";
import { withReserve } from "./reserve.ts";

export { type DataFormat, formatOf };

/** The format that every folder gets before its first change. Its marker makes 1.x refuse the folder. */
export const formatFloor: DataFormat = { format: 4, release: "2.0.0" };

/** The newest format that this release can read. See "Changing a format" in docs/formats.md. */
const latest: DataFormat = formatFloor;

/** Whether this release can read data of this format. */
export function canRead({ format }: DataFormat): boolean {
  return format <= latest.format;
}

/**
 * Lets the packages that you open on this host from now on write a newer format. This cannot be undone: releases without that
 * format then refuse the folder. `createHost` gives each folder the default format, and `openCluster` raises it with the cluster
 * version. Throws the disk's errors.
 */
export async function raiseFormat(
  { disk }: { readonly disk: Disk },
  to: DataFormat = formatFloor,
): Promise<void> {
  if (to.format <= (await formatOf(disk))) return;
  await disk.createFolder("host");
  const marker = await disk.open(`host/format-${to.format}-needs-${to.release}`, { create: true });
  await marker[Symbol.asyncDispose]();
  await disk.syncFolder("host");
}

/** Throws `NewerDataError` if the folder needs a later release. Changes nothing on the disk. */
export async function demandKnownFormat(disk: Disk, directory: string): Promise<void> {
  const needed = await readFormatMarker(disk);
  if (!canRead(needed))
    throw new NewerDataError(
      `The folder ${directory} has format ${needed.format}, and this release reads formats up to ${latest.format}`,
      needed.release,
    );
}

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
): Promise<AsyncDisposable> {
  const disk = fileDisk(directory);
  await demandKnownFormat(disk, directory);
  const lock = await lockFolder(directory, lost).catch(async (cause: unknown) => {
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
    return lock;
  } catch (error) {
    await lock[Symbol.asyncDispose]();
    throw error;
  }
}
