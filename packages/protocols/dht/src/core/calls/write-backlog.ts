import { oldestKey } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Entry } from "../../gen/dht.ts";
import { bytesOf } from "../storage/entry.ts";
import type { QuorumCall } from "./quorum-call.ts";

/** The rate of the link to a node. Undefined unless the link has been the limit lately. */
export type LinkRate = (node: NodeId) => number | undefined;

/** The writes that one node has not answered yet, the oldest first. */
interface Line {
  readonly writes: Set<{ readonly sentAt: number }>;
  bytes: number;
}

/**
 * Tells which writes a thin link cannot carry in time. A message stays in the transport when its caller gives up. Without
 * refusals, a lasting overload would therefore fill the link with writes that are all too late.
 */
export class WriteBacklog {
  readonly #bytesPerSecond: LinkRate;
  readonly #lines: Map<NodeId, Line> = new Map();
  #overloadedUntil = Number.NEGATIVE_INFINITY;
  /** The longest timeout that was too short in this overload. Clearly more patient callers may still use all their time. */
  #missedMs = 0;

  constructor(bytesPerSecond: LinkRate = () => undefined) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Call when entries are sent. Call the result when the node has replied, or counts as silent. */
  add(node: NodeId, entries: readonly Entry[], now: number): () => void {
    const line = this.#lines.get(node) ?? { writes: new Set(), bytes: 0 };
    const write = { sentAt: now };
    const bytes = entries.reduce((sum, entry) => sum + bytesOf(entry), 0);
    this.#lines.set(node, line);
    line.writes.add(write);
    line.bytes += bytes;
    return () => {
      if (!line.writes.delete(write)) return;
      line.bytes -= bytes;
      if (line.writes.size === 0) this.#lines.delete(node);
    };
  }

  /**
   * Whether fewer than `needed` of the nodes can get a write in time. Overload begins with a write that would miss its deadline.
   * From then on a write may wait only for half of its time, because the estimate is rough.
   */
  refuses(call: QuorumCall, nodes: readonly NodeId[], needed: number, now: number): boolean {
    const { timeoutMs, deadline } = call;
    const leftMs = deadline - now;
    const isBlocked = (count: number, limitMs: number, oldMs: number): boolean => {
      const late = nodes.filter((node) => this.#waitMs(node, oldMs, now) > limitMs).length;
      return late > 0 && nodes.length - late < count;
    };
    if (now >= this.#overloadedUntil) this.#missedMs = 0;
    // A short stall makes a fast link seem thin, so only a line that has really waited begins an overload.
    if (isBlocked(call.needed, leftMs, timeoutMs / 4)) this.#missedMs = Math.max(this.#missedMs, timeoutMs);
    else if (timeoutMs > 1.5 * this.#missedMs || !isBlocked(needed, leftMs / 2, 0)) return false;
    this.#overloadedUntil = Math.max(this.#overloadedUntil, now + 2 * timeoutMs);
    return true;
  }

  /** How long a new write would wait for the link. 0 unless the oldest write has waited for `oldMs`. */
  #waitMs(node: NodeId, oldMs: number, now: number): number {
    const line = this.#lines.get(node);
    if (line === undefined) return 0;
    const waitedMs = now - oldestKey(line.writes)!.sentAt;
    const rate = waitedMs >= oldMs ? this.#bytesPerSecond(node) : undefined;
    // Other channels may share the link. The oldest write then shows that the rate promises too much.
    return rate ? Math.max(waitedMs, (1_000 * line.bytes) / rate) : 0;
  }
}
