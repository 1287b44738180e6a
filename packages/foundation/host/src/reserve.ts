import { randomBytes } from "node:crypto";
import type { Disk } from "@coterie/ports";
import { isDiskFull } from "@coterie/storage/errors";

/** A file in the node's folder that only takes up space. */
const path = "host/reserve";
const reserveBytes = 65_536;
const pageBytes = 4_096;

/** Runs work that needs the reserved disk space. Without it, a node could not start on a full disk to free more space. */
export async function withReserve<Result>(disk: Disk, work: () => Promise<Result>): Promise<Result> {
  const result = await work().catch(async (error) => {
    if (!isDiskFull(error)) throw error;
    await disk.remove(path);
    return work();
  });
  await reserve(disk);
  return result;
}

/** On a full disk, reserves all free space except one page, which the protocols on the host may need to start. */
async function reserve(disk: Disk): Promise<void> {
  await using file = await disk.open(path, { create: true });
  if ((await file.size()) === reserveBytes) return;
  try {
    // Random bytes, because some file systems allocate no space for zeros.
    await file.write(0, [randomBytes(reserveBytes)]);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    await file.truncate(Math.max(0, (await file.size()) - pageBytes));
  }
}
