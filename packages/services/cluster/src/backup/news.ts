import type { Deadline } from "@coterie/host";
import { committedLogOf } from "@coterie/raft/leader";
import type { SegmentHeader } from "./layout.ts";
import type { UploaderParts } from "./uploader.ts";

/** How long entries may wait that only renew sessions. */
const renewalsMs = 300_000;
const renewalsMax = 256;
/** Whether a command only extends a lease or advances log time. An idle cluster writes such commands, and their loss does no harm. */
function isRenewal(command: unknown): boolean {
  const { type } = (command ?? {}) as { readonly type?: unknown };
  return type === "renew" || type === "keep-alive" || type === "tick";
}

/** Finds out whether the logs have entries that are worth a segment. */
export class News {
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
    const { host, groups, knownRecord } = this.#parts;
    if (knownRecord().sharding) {
      const indexes = await this.#parts.distributed.lastIndexes(names, deadline);
      return [...indexes].some(([name, index]) => index !== ends[name]?.index);
    }
    for (const name of names) {
      const [end, { commitIndex }] = [ends[name]?.index ?? 0, groups.get(name)!.status()];
      if (commitIndex === end) continue;
      const from = Math.max(end, this.#renewedUpTo.get(name) ?? 0);
      const isOld = host.clock.now() >= this.#appendedAt + renewalsMs;
      if (isOld || commitIndex < from || commitIndex - from > renewalsMax) return true;
      const log = committedLogOf(groups.get(name)!);
      const entries = await log.read(from + 1, commitIndex, 65_536);
      if (entries.length < commitIndex - from) return true;
      if (!entries.every((entry) => isRenewal(log.commandOf(entry)))) return true;
      this.#renewedUpTo.set(name, commitIndex);
    }
    return false;
  }
}
