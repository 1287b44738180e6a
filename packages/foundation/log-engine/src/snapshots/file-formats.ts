import { sleep } from "@coterie/node-kit";
import type { Clock, NodeId } from "@coterie/ports";
import type { SnapshotMeta } from "../gen/log.ts";

interface Report {
  readonly fileFormat: string | undefined;
  /** False for a format that is only assumed. */
  readonly hasAnswered?: boolean;
}

const askEveryMs = 50;
const asksMax = 40;
/** A silent member is assumed to keep its format for this long. */
const assumedMs = 600_000;

/** Knows which format of files each member can install. A member may restart with another release, so a report serves one transfer. */
export class FileFormats {
  readonly #clock: Clock;
  readonly #ask: (member: NodeId) => void;
  readonly #formats: Map<NodeId, Report> = new Map();
  /** The formats of the last transfers. With them, a transfer continues after an outage of the link. */
  readonly #earlier: Map<NodeId, Report & { readonly until: number }> = new Map();

  constructor(clock: Clock, ask: (member: NodeId) => void) {
    this.#clock = clock;
    this.#ask = ask;
  }

  reported(member: NodeId, fileFormat: string | undefined): void {
    this.#formats.set(member, { fileFormat, hasAnswered: true });
    this.#earlier.delete(member);
  }

  takesLiveCopy(member: NodeId): boolean {
    const report = this.#formats.get(member);
    return report?.hasAnswered === true && report.fileFormat !== undefined;
  }

  forget(member: NodeId): void {
    const fileFormat = this.#formats.get(member)?.fileFormat;
    if (fileFormat !== undefined && !this.#earlier.has(member))
      this.#earlier.set(member, { fileFormat, until: this.#clock.now() + assumedMs });
    this.#formats.delete(member);
  }

  /** Whether a member is known to be able to install a snapshot. Every member can install one that has no files. */
  accepts(member: NodeId, { fileFormat }: Pick<SnapshotMeta, "fileFormat">): boolean {
    return fileFormat === undefined || this.#formats.get(member)?.fileFormat === fileFormat;
  }

  /** Asks the members for their formats, and resolves once all have answered, or after two seconds. */
  async learn(members: () => readonly NodeId[]): Promise<void> {
    for (let asks = 0; asks < asksMax; asks++) {
      const unknown = members().filter((member) => !this.#formats.has(member));
      if (unknown.length === 0) return;
      for (const member of unknown) this.#ask(member);
      await sleep(this.#clock, askEveryMs);
    }
    for (const [member, report] of this.#earlier) {
      if (this.#formats.has(member)) continue;
      if (report.until < this.#clock.now()) this.#earlier.delete(member);
      else if (members().includes(member)) this.#formats.set(member, report);
    }
  }
}
