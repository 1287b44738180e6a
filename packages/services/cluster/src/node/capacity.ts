import { readdir, stat, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { Member } from "@coterie/gossip";
import type { Capacity, LimitedService, Space } from "../core/quota.ts";
import { heapSpace } from "../heap.ts";

/** Measures this machine. A service without a folder keeps its state in the heap. Throws errors of the file system. */
export async function measureMachine(
  folders: Readonly<Record<LimitedService, string | undefined>>,
): Promise<Capacity> {
  const spaceOf = (folder: string | undefined): Space | Promise<Space> =>
    folder === undefined ? heapSpace() : diskSpace(resolve(folder));
  const store = await spaceOf(folders.store);
  return { store, queues: folders.queues === folders.store ? store : await spaceOf(folders.queues) };
}

/** SQLite's files never shrink, but reuse their free pages. So they count as available. */
async function diskSpace(folder: string): Promise<Space> {
  const files = (await readdir(folder).catch(ifMissing([]))).filter((name) => name.includes(".sqlite"));
  const stats = await Promise.all(
    files.map((name) => stat(join(folder, name)).catch(ifMissing({ size: 0 }))),
  );
  return { kind: "disk", bytes: stats.reduce((sum, { size }) => sum + size, await freeBytes(folder)) };
}

/** A service creates its folder only when it is first used. */
async function freeBytes(folder: string): Promise<number> {
  const found = await statfs(folder).catch(ifMissing(undefined));
  if (found) return found.bavail * found.bsize;
  return dirname(folder) === folder ? 0 : freeBytes(dirname(folder));
}

function ifMissing<Value>(value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code === "ENOENT") return value;
    throw error;
  };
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
