import type { Deadline } from "@coterie/node-kit";
import { endOfRenewals } from "../cuts/renewals.ts";
import type { SegmentHeader } from "../format/layout.ts";
import type { UploaderParts } from "./uploader-parts.ts";

/** How long entries may wait that only renew sessions. */
const renewalsMs = 300_000;

/** Finds out whether the logs have entries that are worth a segment. */
export class PendingEntries {
  readonly #parts: UploaderParts;
  /** For each group, the index up to which the entries that the backup lacks are known to be renewals. */
  readonly #renewedUpTo: Map<string, number> = new Map();
  #appendedAt = Number.NEGATIVE_INFINITY;

  constructor(parts: UploaderParts) {
    this.#parts = parts;
  }

  noteSegment(): void {
    this.#appendedAt = this.#parts.host.clock.now();
  }

  async hasAny(names: readonly string[], ends: SegmentHeader["ends"], deadline: Deadline): Promise<boolean> {
    const { host, groups, distributed, knownRecord } = this.#parts;
    const marks = knownRecord().sharding ? await distributed.marks(names, deadline) : undefined;
    for (const name of names) {
      const [end, mark] = [ends[name]?.index ?? 0, marks?.get(name)];
      const index = mark?.index ?? groups.get(name)!.status().commitIndex;
      if (index === end) continue;
      if (host.clock.now() >= this.#appendedAt + renewalsMs) return true;
      const after = Math.max(end, this.#renewedUpTo.get(name) ?? 0);
      if (index === after) continue;
      const renewed = await (mark
        ? distributed.endOfRenewals(mark.leader, { name, after }, deadline)
        : endOfRenewals(groups.get(name)!, after));
      if (renewed === null) return true;
      this.#renewedUpTo.set(name, renewed);
    }
    return false;
  }
}
