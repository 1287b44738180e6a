import { code, KeeperException } from "./codes.ts";
import { parentOf } from "./paths.ts";
import type { Znode } from "./znode.ts";

// Clients store the quota of /a in `/zookeeper/quota/a/zookeeper_limits`. The usage is in `zookeeper_stats`. ZooKeeper's
// servers store it, but this server computes it when a client reads it.

const quotaRoot = "/zookeeper/quota";
const limits = "/zookeeper_limits";
const stats = "/zookeeper_stats";

export interface Usage {
  /** The number of nodes, including the one with the quota. */
  count: number;
  bytes: number;
}

function ownerOf(path: string, name: string): string | undefined {
  return path.endsWith(name) && path.startsWith(`${quotaRoot}/`)
    ? path.slice(quotaRoot.length, -name.length) || undefined
    : undefined;
}

export const quotaOwner = (path: string): string | undefined => ownerOf(path, limits);

/** The usage below each node with a quota, updated with every change. */
export class Quotas {
  readonly #used: Map<string, Usage> = new Map();

  add(path: string, usage: Usage): void {
    this.#used.set(path, usage);
  }

  remove(path: string): void {
    this.#used.delete(path);
  }

  /** The path of the closest node with a quota: the node at `path`, or an ancestor. */
  #closestOwner(path: string): string | undefined {
    if (this.#used.size === 0) return undefined;
    for (let at = path; at !== "/"; at = parentOf(at)) if (this.#used.has(at)) return at;
    return undefined;
  }

  /** Adds a change to the usage of every node with a quota at or above `path`, whether or not quotas are enforced. */
  changed(path: string, count: number, bytes: number): void {
    if (this.#used.size === 0) return;
    for (let at = path; at !== "/"; at = parentOf(at)) {
      const usage = this.#used.get(at);
      if (usage === undefined) continue;
      usage.count += count;
      usage.bytes += bytes;
    }
  }

  /** The data that clients see at this path instead of the stored data. */
  dataOf(path: string): Uint8Array | undefined {
    const usage = this.#used.get(ownerOf(path, stats) ?? "");
    return usage && Buffer.from(`count=${usage.count},bytes=${usage.bytes}`);
  }

  /** Throws `KeeperException` if a change at `path` would exceed a hard limit. Soft limits are not checked. */
  enforce(nodes: ReadonlyMap<string, Znode>, path: string, count: number, bytes: number): void {
    const above = this.#closestOwner(path);
    if (above === undefined) return;
    const usage = this.#used.get(above)!;
    const text = Buffer.from(nodes.get(`${quotaRoot}${above}${limits}`)?.data ?? []).toString();
    const most = (name: string): number =>
      Number(new RegExp(`\\b${name}=(\\d+)`).exec(text)?.[1] ?? Infinity);
    const isOver =
      (count !== 0 && usage.count + count > most("countHardLimit")) ||
      (bytes !== 0 && usage.bytes + bytes > most("byteHardLimit"));
    if (isOver) throw new KeeperException(code.quotaExceeded);
  }
}
