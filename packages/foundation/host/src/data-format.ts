import { NewerDataError } from "@coterie/node-kit";
import { type DataFormat, formatOf, readFormatMarker } from "@coterie/node-kit/internal";
import type { Disk } from "@coterie/ports";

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
