import type { NodeId } from "@coterie/ports";
import { deleteOldest } from "../values/oldest.ts";

export type HostChange =
  | { readonly type: "removed" | "surveyed"; readonly host: NodeId }
  | { readonly type: "folder"; readonly host: NodeId; readonly mark: number };

const hostsMax = 1_024;

/** What the register knows about other hosts. It decides whether a founding may skip a silent one. */
export class StoredHosts {
  /** The hosts that a group has removed. */
  readonly removed: Set<NodeId> = new Set();
  /** The hosts that have no group with this host's id, apart from the names that this folder knows or excludes. */
  readonly surveyed: Set<NodeId> = new Set();
  /** The mark of each host's only known folder, or 0 if it has had several. */
  readonly folders: Map<NodeId, number> = new Map();

  /** Whether `apply` would change anything. */
  isNews(change: HostChange): boolean {
    const { type, host } = change;
    if (type === "folder") return this.folders.get(host) !== 0 && this.folders.get(host) !== change.mark;
    return !this[type].has(host);
  }

  apply(change: HostChange): void {
    const { type, host } = change;
    if (!this.isNews(change)) return;
    if (type === "folder") this.folders.set(host, this.folders.has(host) ? 0 : change.mark);
    else this[type].add(host);
    for (const hosts of [this.removed, this.surveyed, this.folders])
      if (hosts.size > hostsMax) deleteOldest(hosts);
  }

  get size(): number {
    return this.removed.size + this.surveyed.size + this.folders.size;
  }

  *changes(): Iterable<HostChange> {
    for (const host of this.removed) yield { type: "removed", host };
    for (const host of this.surveyed) yield { type: "surveyed", host };
    for (const [host, mark] of this.folders) yield { type: "folder", host, mark };
  }
}
