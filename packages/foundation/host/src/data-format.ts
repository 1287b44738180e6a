import type { Disk } from "@coterie/storage";
import { NewerDataError } from "./errors.ts";

/** A format of folders and backups, and the first release that can read it. */
export interface DataFormat {
  readonly format: number;
  readonly release: string;
}

/** Data that does not name its format has this one. */
const first: DataFormat = { format: 1, release: "0.1.0" };
/** The newest format that this release can read. See "Changing a format" in docs/formats.md. */
const latest: DataFormat = { format: 2, release: "0.4.0" };

/** Whether this release can read data of this format. */
export function canRead({ format }: DataFormat): boolean {
  return format <= latest.format;
}

/** A folder names its format in an empty file, such as `host/format-2-needs-0.4.0`. */
async function readMarker(disk: Disk): Promise<DataFormat> {
  const formats = (await disk.list("host")).flatMap((name): DataFormat[] => {
    const [, format, release] = /^format-(\d+)-needs-(.+)$/.exec(name) ?? [];
    return release === undefined ? [] : [{ format: Number(format), release }];
  });
  return formats.sort((a, b) => b.format - a.format)[0] ?? first;
}

/** The newest format that packages may write to this folder without being asked to. Throws the disk's errors. */
export async function formatOf(disk: Disk): Promise<number> {
  return (await readMarker(disk)).format;
}

/**
 * Lets the packages that you open on this host from now on write a newer format, by default the newest. This cannot be undone:
 * earlier releases then refuse the folder. `openCluster` does this itself when the cluster version rises. Throws the disk's errors.
 */
export async function raiseFormat({ disk }: { readonly disk: Disk }, to: DataFormat = latest): Promise<void> {
  if (to.format <= (await formatOf(disk))) return;
  await disk.createFolder("host");
  const marker = await disk.open(`host/format-${to.format}-needs-${to.release}`, { create: true });
  await marker[Symbol.asyncDispose]();
  await disk.syncFolder("host");
}

/** Throws `NewerDataError` if the folder needs a later release. Changes nothing on the disk. */
export async function demandKnownFormat(disk: Disk, directory: string): Promise<void> {
  const needed = await readMarker(disk);
  if (!canRead(needed))
    throw new NewerDataError(
      `The folder ${directory} has format ${needed.format}, and this release reads formats up to ${latest.format}`,
      needed.release,
    );
}
