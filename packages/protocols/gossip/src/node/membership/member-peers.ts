import type { NodeId, Transport } from "@coterie/ports";
import type { Change } from "../../core/membership/effects.ts";
import { isInService, type MemberList } from "../../core/membership/member-list.ts";
import type { MemberRecord } from "../../gen/membership.ts";

/** How many earlier members each release checks again. */
const rechecksMax = 16;

/** Keeps the transport's peers in step with the list of members. */
export class MemberPeers {
  readonly #transport: Transport;
  readonly #members: MemberList;
  readonly #unusedMs: number;
  /** Members whose addresses were only suggested. */
  readonly #suggested = new Set<NodeId>();
  /** Forgotten members that the transport still knows. */
  readonly #unreleased = new Set<NodeId>();

  /** A peer that has been silent for `unusedMs`, and for which no message waits, counts as unused. */
  constructor(transport: Transport, members: MemberList, unusedMs: number) {
    this.#transport = transport;
    this.#members = members;
    this.#unusedMs = unusedMs;
  }

  /** The address of an unknown peer that has already gone is only suggested, so that the host does not expect to meet it. */
  locate(id: NodeId, address: string): void {
    const transport = this.#transport;
    const member = this.#members.get(id);
    const isGone = member === undefined || !isInService(member);
    this.#suggested.delete(id);
    try {
      if (isGone && transport.suggest && transport.link?.(id) === undefined) {
        transport.suggest(id, address);
        this.#suggested.add(id);
      } else transport.connect(id, address, { isDiscovered: true });
    } catch {
      // An invalid address from the network must not stop this node. The failure detector will report the member.
    }
  }

  changed(change: Change, { id, address }: MemberRecord): void {
    // The transport may have had no room when the member joined.
    const isMissing = change === "suspected" && this.#transport.link && !this.#transport.link(id);
    if (isMissing || this.#suggested.has(id)) this.locate(id, address);
  }

  /** Removes a forgotten member. One that another protocol on this host still uses stays until a later call. */
  release(forgotten: NodeId): void {
    this.#suggested.delete(forgotten);
    const due = new Set<NodeId>();
    for (const id of this.#unreleased) if (due.add(id).size === rechecksMax) break;
    for (const id of due.add(forgotten)) {
      this.#unreleased.delete(id);
      if (this.#members.get(id) !== undefined) continue;
      const link = this.#transport.link?.(id);
      const isUsed = link && (link.queuedBytes > 0 || link.silentMs < this.#unusedMs);
      if (isUsed) this.#unreleased.add(id);
      else this.#transport.disconnect(id, { isDiscovered: true });
    }
  }
}
