import type { Disk } from "../../src/index.ts";

export async function contentOf(disk: Disk, path: string): Promise<Uint8Array> {
  await using file = await disk.open(path);
  return (await file.read(0, await file.size())).slice();
}

export async function overwrite(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  await using file = await disk.open(path, { create: true });
  await file.truncate(0);
  await file.write(0, [bytes]);
}

/** Ways to damage a file. `at` is an offset of data in use, and `older` is an earlier content. */
export const damages = {
  "a flipped bit": async (disk, path, at) => {
    const bytes = await contentOf(disk, path);
    bytes[at]! ^= 4;
    await overwrite(disk, path, bytes);
  },
  "a cut end": async (disk, path, at) => overwrite(disk, path, (await contentOf(disk, path)).subarray(0, at)),
  "a missing file": (disk, path) => disk.remove(path),
  "an older copy": (disk, path, _, older) => overwrite(disk, path, older),
} satisfies Record<string, (disk: Disk, path: string, at: number, older: Uint8Array) => Promise<void>>;
