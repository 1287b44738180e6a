import type { Disk } from "@coterie/storage";
import { NewerDataError } from "./errors.ts";

/** A format of folders and backups, and the first release that can read it. */
export interface DataFormat {
  readonly format: number;
  readonly release: string;
}

/**
 * The newest format that this release can read. Data that does not name its format has format 1.
 *
 * A release that stores data which earlier releases would misread raises this value. Before it first stores such data, it
 * creates an empty file such as `host/format-2-needs-0.3.0`, and it names the format in the header of its backups.
 */
const known: DataFormat = { format: 1, release: "0.1.0" };

/** Whether this release can read data of this format. */
export function canRead({ format }: DataFormat): boolean {
  return format <= known.format;
}

/** Throws `NewerDataError` if the folder needs a later release. Changes nothing on the disk. */
export async function demandKnownFormat(disk: Disk, directory: string): Promise<void> {
  const formats = (await disk.list("host")).flatMap((name): DataFormat[] => {
    const [, format, release] = /^format-(\d+)-needs-(.+)$/.exec(name) ?? [];
    return release === undefined ? [] : [{ format: Number(format), release }];
  });
  const [newest] = formats.sort((a, b) => b.format - a.format);
  if (newest && !canRead(newest))
    throw new NewerDataError(
      `The folder ${directory} has format ${newest.format}, and this release reads formats up to ${known.format}`,
      newest.release,
    );
}
