import type { Disk } from "@coterie/ports";

/** A format of folders and backups, and the first Coterie release that can read it. */
export interface DataFormat {
  readonly format: number;
  readonly release: string;
}

/** Data that does not name its format has this one. */
const first: DataFormat = { format: 1, release: "0.1.0" };

/** A folder names its format in an empty file, such as `host/format-2-needs-0.4.0`. */
export async function readFormatMarker(disk: Disk): Promise<DataFormat> {
  const formats = (await disk.list("host")).flatMap((name): DataFormat[] => {
    const [, format, release] = /^format-(\d+)-needs-(.+)$/.exec(name) ?? [];
    return release === undefined ? [] : [{ format: Number(format), release }];
  });
  return formats.sort((a, b) => b.format - a.format)[0] ?? first;
}

/** The newest format that packages may write to this folder without being asked to. Throws the disk's errors. */
export async function formatOf(disk: Disk): Promise<number> {
  return (await readFormatMarker(disk)).format;
}
