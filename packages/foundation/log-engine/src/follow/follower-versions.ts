import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** A follower counts as connected for this long after its last request, which covers its move to another member. */
const connectedMs = 30_000;
const warnEveryMs = 60_000;

/**
 * The versions of the state machines of a member's followers. A follower would ignore commands of a later version, and its copy
 * would differ from then on. So a connected follower holds such commands back, and one that comes too late is refused.
 */
export class FollowerVersions {
  readonly #host: Pick<Host, "clock" | "warn">;
  readonly #group: string;
  /** When a follower of each version last sent a request. */
  readonly #seenAt: Map<number, number> = new Map();
  #warnAt = Number.NEGATIVE_INFINITY;

  constructor(host: Pick<Host, "clock" | "warn">, group: string) {
    this.#host = host;
    this.#group = group;
  }

  /** The lowest version of the connected followers; Infinity if there are none. */
  lowest(): number {
    const now = this.#host.clock.now();
    for (const [version, at] of this.#seenAt) if (now - at > connectedMs) this.#seenAt.delete(version);
    return Math.min(...this.#seenAt.keys());
  }

  /** Records a follower's request. Throws if the log already has commands of a later version. */
  admit(node: NodeId, version: number, requiredVersion: number): void {
    const now = this.#host.clock.now();
    if (version >= requiredVersion) return void this.#seenAt.set(version, now);
    const text = `Node ${node} cannot follow the group ${this.#group}, which needs version ${requiredVersion} of its state machine. Upgrade that node.`;
    if (now >= this.#warnAt) {
      this.#warnAt = now + warnEveryMs;
      this.#host.warn(text);
    }
    throw new Error(text);
  }
}
