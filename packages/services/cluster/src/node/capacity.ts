import type { Member } from "@coterie/gossip";
import type { Host } from "@coterie/host";
import { realStateDisk } from "@coterie/service-kit/disk";
import type { Capacity, LimitedService, Space } from "../core/quota.ts";
import { heapSpace } from "../heap.ts";

/** Measures this machine. A service without a folder keeps its state in the heap. Throws errors of the file system. */
export async function measureMachine(
  folders: Readonly<Record<LimitedService, string | undefined>>,
  { stateDisk = realStateDisk }: Pick<Host, "stateDisk"> = {},
): Promise<Capacity> {
  const spaceOf = async (folder: string | undefined): Promise<Space> =>
    folder === undefined ? heapSpace() : { kind: "disk", bytes: await stateDisk.availableBytes(folder) };
  const store = await spaceOf(folders.store);
  return { store, queues: folders.queues === folders.store ? store : await spaceOf(folders.queues) };
}

/** A capacity as a field of a member's metadata, such as `disk 9000 heap 4000 500`. */
export function capacityText({ store, queues, quotaBytes }: Capacity): string {
  return [store.kind, store.bytes, queues.kind, queues.bytes, quotaBytes ?? []].flat().join(" ");
}

/** Undefined for a member of an earlier release. */
export function capacityOf(member: Member | undefined): Capacity | undefined {
  const [storeKind, storeBytes, queuesKind, queuesBytes, quotaBytes] =
    member?.metadata.capacity?.split(" ") ?? [];
  if (queuesBytes === undefined) return undefined;
  return {
    store: { kind: storeKind as Space["kind"], bytes: Number(storeBytes) },
    queues: { kind: queuesKind as Space["kind"], bytes: Number(queuesBytes) },
    quotaBytes: quotaBytes === undefined ? undefined : Number(quotaBytes),
  };
}
