import type { QuotaStatus } from "../../cluster.ts";
import { floorOf, type Pressure, type Volume } from "../../core/disk-budget.ts";
import { type Limit, type LimitedService, warningShare } from "../../core/quota.ts";

export const fullShare = 0.99;

export const sizeText = (bytes: number): string =>
  bytes < 2 ** 20
    ? `${Math.round(bytes / 2 ** 10)} KiB`
    : bytes < 2 ** 30
      ? `${(bytes / 2 ** 20).toFixed(1)} MiB`
      : `${(bytes / 2 ** 30).toFixed(1)} GiB`;

export function pressureText(node: string, pressure: Pressure, volume?: Volume): string {
  const sizes =
    volume &&
    `: ${sizeText(volume.freeBytes)} are free, and new work needs ${sizeText(floorOf(volume.totalBytes))}`;
  return `The disk of node ${node} is ${pressure === "full" ? "almost full" : "filling up"}${sizes ?? ""}. Free some space on it, or enlarge it.`;
}

/** Describes data that exceeds its room. The rounded sizes may be equal. */
export function excessText(service: string, heldBytes: number, roomBytes: number): string {
  const [held, room] = [sizeText(heldBytes), sizeText(roomBytes)];
  return `it holds ${held} of the ${service}, ${held === room ? "and has no room for more" : `but has room for ${room}`}`;
}

/** How to raise a limit. Without `limit`, the program has set it. */
export function adviceFor(limit: Pick<Limit, "by" | "nodes"> | undefined): string {
  if (limit === undefined) return "raise the limit";
  const nodes = `${limit.nodes.length === 1 ? "node" : "the nodes"} ${limit.nodes.join(", ")}`.trim();
  return {
    disk: `give ${nodes} more disk space`,
    full: `give ${nodes} more disk space`,
    heap: `give ${nodes} a disk or a larger heap`,
    quotaBytes: `raise quotaBytes (COTERIE_QUOTA) of ${nodes}`,
  }[limit.by];
}

/** The sizes of the services, and of the store's old revisions on this node. */
export type Contents = Readonly<Record<LimitedService | "history", number>>;

/** Says what fills the space of a service, the largest part first, and what frees it. */
export function remedyFor(service: LimitedService, contents: Contents, limit: Limit | undefined): string {
  // Deletes may not help here, because other files may have filled the disk.
  if (limit?.by === "full") {
    const history =
      contents.history < 2 ** 20
        ? ""
        : ` The store's history of old revisions takes ${sizeText(contents.history)}: store.compact(store.revision) deletes it, and quotaBytes (COTERIE_QUOTA) bounds it.`;
    return `New data is accepted again once you ${adviceFor(limit)}.${history}`;
  }
  const texts = {
    store: `Keys, objects and runs take ${sizeText(contents.store)}: delete keys or objects, cancel runs, or give keepMs to workflows with failed runs. That size includes the ids of deleted runs, which nothing frees before their keepMs ends.`,
    queues: `Jobs and messages in the queues take ${sizeText(contents.queues)}: add workers, or delete waiting, delayed or failed jobs.`,
  };
  const other = service === "store" ? "queues" : "store";
  const isShared = limit !== undefined && limit.by !== "heap" && contents[other] > contents[service] / 100;
  const parts: LimitedService[] = isShared ? [service, other] : [service];
  const named = parts.sort((a, b) => contents[b] - contents[a]).map((part) => texts[part]);
  return `${named.join(" ")} For more room, ${adviceFor(limit)}.`;
}

export function warningOf(
  { service, usedBytes, bytesMax }: QuotaStatus,
  limit: Limit | undefined,
  contents: Contents,
): string | undefined {
  const subject = service === "store" ? "The store is" : "The queues are";
  if (limit?.by === "full")
    return `${subject} full, because too little disk space is free. ${remedyFor(service, contents, limit)}`;
  if (usedBytes < warningShare * bytesMax) return undefined;
  const state = usedBytes < fullShare * bytesMax ? "almost full" : "full";
  return `${subject} ${state}: ${sizeText(usedBytes)} of ${sizeText(bytesMax)} are in use. ${remedyFor(service, contents, limit)}`;
}
