import type { QuotaStatus } from "../../cluster.ts";
import { floorOf, type Pressure, type Volume } from "../../core/disk-budget.ts";
import { type Limit, warningShare } from "../../core/quota.ts";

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
  const nodes = `${limit.nodes.length > 1 ? "the nodes" : "node"} ${limit.nodes.join(", ")}`;
  return {
    disk: `give ${nodes} more disk space`,
    full: `give ${nodes} more disk space`,
    heap: `give ${nodes} a disk or a larger heap`,
    quotaBytes: `raise quotaBytes (COTERIE_QUOTA) of ${nodes}`,
  }[limit.by];
}

/** Whether `warningOf` has written this text. */
export const isQuotaWarning = (text: string): boolean =>
  /^The (store is|queues are) (almost )?full\b/.test(text);

export function warningOf(
  { service, usedBytes, bytesMax }: QuotaStatus,
  limit: Limit | undefined,
): string | undefined {
  const [subject, remedy] =
    service === "store"
      ? ["The store is", "Delete keys or objects, cancel runs"]
      : ["The queues are", "Add workers, delete waiting or failed jobs"];
  // Deletes may not help here, because other files may have filled the disk.
  if (limit?.by === "full")
    return `${subject} full, because too little disk space is free. New data is accepted again once you ${adviceFor(limit)}.`;
  if (usedBytes < warningShare * bytesMax) return undefined;
  const state = usedBytes < fullShare * bytesMax ? "almost full" : "full";
  return `${subject} ${state}: ${sizeText(usedBytes)} of ${sizeText(bytesMax)} are in use. ${remedy}, or ${adviceFor(limit)}.`;
}
