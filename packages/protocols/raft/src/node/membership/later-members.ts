import type { Host, NodeId } from "@coterie/host";
import type { AfterRestore } from "../../core/leader-options.ts";
import { waitsForAllTimeouts } from "../../core/lost-disks/disk-identity.ts";
import { contactPeers, peerCountOf } from "./earlier-groups.ts";

/**
 * Lets the groups of a restored folder hear from members that joined after the backup. The host dials its peers, and listens
 * once for all groups. It greets no peer unasked, because that peer may run another group of the same name, or open one on demand.
 */
export class LaterMembers {
  /** How many peers the host has at least, although it has not found them yet. */
  peersMin = 0;
  readonly #host: Pick<Host, "id" | "clock" | "transport">;
  readonly #timeoutMs: number;
  /** For each stored group, the nodes that have sent messages to it while it was not open. */
  readonly #senders: Map<string, Set<NodeId>> = new Map();
  #listensUntil: number | undefined;

  constructor(host: Pick<Host, "id" | "clock" | "transport">, electionTimeoutMs: number) {
    this.#host = host;
    this.#timeoutMs = electionTimeoutMs;
  }

  watch(groups: readonly string[]): void {
    for (const group of groups) this.#senders.set(group, new Set());
  }

  /** Called for each message to a group that is not open. */
  heard(group: string, from: NodeId): void {
    this.#senders.get(group)?.add(from);
  }

  /** Called when a group opens whose folder is restored and not confirmed. */
  opens(group: string): AfterRestore {
    if (this.#listensUntil === undefined) contactPeers(this.#host);
    this.#listensUntil ??= this.#host.clock.now() + waitsForAllTimeouts * this.#timeoutMs;
    return {
      listensUntil: this.#listensUntil,
      peerCount: () => Math.max(this.peersMin, peerCountOf(this.#host)),
      senders: [...(this.#senders.get(group) ?? [])],
    };
  }
}
