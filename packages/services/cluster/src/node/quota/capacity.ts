import { join } from "node:path";
import type { Host } from "@coterie/node-kit";
import type { StateDisk } from "@coterie/ports";
import { realStateDisk } from "@coterie/service-kit/internal/disk";
import { type DiskUse, floorOf, roomOf, type Volume } from "../../core/disk-budget.ts";
import type { Capacity, LimitedService, Space } from "../../core/quota.ts";
import { heapSpace } from "../../heap.ts";

/** A service without a folder keeps its state in the heap. `data` is the node's own folder, if it has one. */
export type Folders = Readonly<Record<LimitedService, string | undefined>> & {
  readonly data?: string | undefined;
};

/** Measures this machine. Throws errors of the file system. */
export async function measureMachine(
  { data, ...folders }: Folders,
  { stateDisk = realStateDisk }: Pick<Host, "stateDisk"> = {},
): Promise<Capacity> {
  const volumes: Volume[] = [];
  const own = data === undefined ? undefined : await measureFolder(data, stateDisk);
  if (own) volumes.push(own.volume);
  const spaceOf = async (folder: string | undefined): Promise<Space> => {
    if (folder === undefined) return heapSpace();
    if (own && folder === join(data!, "state"))
      return { kind: "disk", bytes: own.volume.totalBytes, availableBytes: roomOf(own.use) };
    const availableBytes = await stateDisk.availableBytes(folder);
    const { freeBytes = availableBytes, totalBytes = availableBytes } =
      (await stateDisk.usage?.(folder)) ?? {};
    volumes.push({ freeBytes, totalBytes });
    return { kind: "disk", bytes: totalBytes, availableBytes };
  };
  const store = await spaceOf(folders.store);
  const queues = folders.queues === folders.store ? store : await spaceOf(folders.queues);
  const floors = ({ freeBytes, totalBytes }: Volume): number => freeBytes / floorOf(totalBytes);
  return { store, queues, use: own?.use, volume: volumes.sort((a, b) => floors(a) - floors(b))[0] };
}

async function measureFolder(
  data: string,
  disk: StateDisk,
): Promise<{ use: DiskUse; volume: Volume } | undefined> {
  if (disk.usage === undefined) return undefined;
  const [state, logs] = await Promise.all([
    disk.usage(join(data, "state")),
    disk.usage(join(data, "raft-groups")),
  ]);
  // A simulated disk may have no end.
  const freeBytes = Math.min(state.freeBytes, 2 ** 50);
  const use = { freeBytes, stateBytes: 0, writeAheadBytes: 0, journalBytes: 0, copyBytes: 0 };
  for (const [path, bytes] of logs.files)
    use[path.startsWith("journal/") ? "journalBytes" : "copyBytes"] += bytes;
  for (const [path, bytes] of state.files)
    if (path.endsWith(".sqlite")) use.stateBytes += bytes;
    else if (path.endsWith(".sqlite-wal")) use.writeAheadBytes += bytes;
    else if (path.includes(".sqlite")) use.copyBytes += bytes;
  return { use, volume: { freeBytes, totalBytes: Math.min(state.totalBytes || roomOf(use), 2 ** 50) } };
}
