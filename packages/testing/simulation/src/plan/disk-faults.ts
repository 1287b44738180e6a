import type { NodeId } from "@coterie/ports";
import { isDamage } from "@coterie/storage";
import type { NodeFailure, World } from "../world/world.ts";
import { hasCause } from "./causes.ts";

const diskCodes: readonly unknown[] = ["DISK_FAILED", "DISK_FULL", "EIO", "ENOSPC"];

/** Remembers which processes have met a disk fault, because only those may stop with a disk error. */
export class DiskFaults {
  readonly #world: World<unknown>;
  /** The last process of each node that has run with a failing disk. Infinite while the disk fails. */
  readonly #lastHit = new Map<NodeId, number>();
  readonly #rotten = new Set<NodeId>();

  constructor(world: World<unknown>) {
    this.#world = world;
  }

  /** Begins or ends faults of a disk. */
  set(id: NodeId, faults: { readonly full?: boolean; readonly failingSyncs?: number }): void {
    const { full, failingSyncs } = Object.assign(this.#world.platter(id), faults);
    if (full || failingSyncs > 0) this.#lastHit.set(id, Number.POSITIVE_INFINITY);
    else this.#lastHit.set(id, Math.min(this.#lastHit.get(id) ?? 0, this.#world.incarnationOf(id)));
  }

  /** Flips a bit on a disk. */
  rot(id: NodeId): void {
    const where = this.#world.platter(id).rot();
    if (!where) return;
    this.#rotten.add(id);
    this.#world.trace?.add({ what: "note", node: id, text: `${where.path} at ${where.position}` });
  }

  /** The fault that explains why a node has just stopped, if any. */
  causeOf({ node, how, error }: NodeFailure): "failing disk" | "rot" | undefined {
    if (node === undefined || how === "threw") return undefined;
    const wasHit = this.#world.incarnationOf(node) <= (this.#lastHit.get(node) ?? 0);
    if (wasHit && isDiskError(error)) return "failing disk";
    // The disk does not report a flipped bit. A node with its own file format refuses to start with its own error.
    return this.#rotten.has(node) && (isDamage(error) || how === "did not start") ? "rot" : undefined;
  }
}

/** Whether an error comes from the disk, wraps such an error, or quotes its message. */
function isDiskError(outermost: unknown): boolean {
  return hasCause(
    outermost,
    (each) => diskCodes.includes(each.code) || String(each).includes("the simulated disk"),
  );
}
