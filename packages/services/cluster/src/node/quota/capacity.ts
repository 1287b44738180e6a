import { join } from "node:path";
import { realStateDisk } from "@coterie/disk-state/internal";
import type { Member } from "@coterie/gossip";
import type { Host, StateDisk } from "@coterie/host";
import { type DiskUse, type Pressure, roomOf } from "../../core/disk-budget.ts";
import type { Capacity, LimitedService, Offer, Space } from "../../core/quota.ts";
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
  const use = data === undefined ? undefined : await measureFolder(data, stateDisk);
  const isOther = (folder: string | undefined): boolean =>
    folder !== undefined && (use === undefined || folder !== join(data!, "state"));
  const spaceOf = async (folder: string | undefined): Promise<Space> =>
    folder === undefined
      ? heapSpace()
      : { kind: "disk", bytes: isOther(folder) ? await stateDisk.availableBytes(folder) : roomOf(use!) };
  const store = await spaceOf(folders.store);
  const queues = folders.queues === folders.store ? store : await spaceOf(folders.queues);
  return { store, queues, use, hasOtherFolders: Object.values(folders).some(isOther) };
}

async function measureFolder(data: string, disk: StateDisk): Promise<DiskUse | undefined> {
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
  return use;
}

/** An offer as fields of a member's metadata, such as `disk 9000 heap 4000 500` and `short 300`. Earlier releases ignore `room`. */
export function offerFields({
  store,
  queues,
  quotaBytes,
  pressure,
  fittingBytes,
}: Offer): Member["metadata"] {
  const capacity = [store.kind, store.bytes, queues.kind, queues.bytes, quotaBytes ?? []].flat().join(" ");
  const room = [pressure, fittingBytes ?? []].flat().join(" ");
  return room === "none" ? { capacity } : { capacity, room };
}

/** Undefined for a member of a release without quotas. */
export function offerOf(member: Member | undefined): Offer | undefined {
  const [storeKind, storeBytes, queuesKind, queuesBytes, quotaBytes] =
    member?.metadata.capacity?.split(" ") ?? [];
  if (queuesBytes === undefined) return undefined;
  const [pressure = "none", fittingBytes] = member?.metadata.room?.split(" ") ?? [];
  return {
    store: { kind: storeKind as Space["kind"], bytes: Number(storeBytes) },
    queues: { kind: queuesKind as Space["kind"], bytes: Number(queuesBytes) },
    quotaBytes: quotaBytes === undefined ? undefined : Number(quotaBytes),
    pressure: pressure as Pressure,
    fittingBytes: fittingBytes === undefined ? undefined : Number(fittingBytes),
  };
}
