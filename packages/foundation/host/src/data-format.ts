import { type DataFormat, formatOf, readFormatMarker } from "@coterie/node-kit/internal";
import type { Disk } from "@coterie/storage";
import { NewerDataError } from "./errors.ts";

export { type DataFormat, formatOf };

/** The newest format that this release can read. See "Changing a format" in docs/formats.md. */
const latest: DataFormat = { format: 3, release: "0.5.0" };

/** Programs call `raiseFormat(host)` at each start. A higher default would end their rollback as soon as they upgrade. */
const byDefault: DataFormat = { format: 2, release: "0.4.0" };

/** Whether this release can read data of this format. */
export function canRead({ format }: DataFormat): boolean {
  return format <= latest.format;
}

/**
 * Lets the packages that you open on this host from now on write a newer format, by default that of Coterie release 0.4.0
 * (`@coterie/host` 0.3.0). This cannot be undone: earlier releases then refuse the folder. `openCluster` does this itself when the
 * cluster version rises. Throws the disk's errors.
 */
export async function raiseFormat(
  { disk }: { readonly disk: Disk },
  to: DataFormat = byDefault,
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
