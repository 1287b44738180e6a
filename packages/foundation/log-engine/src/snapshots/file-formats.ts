import { type Clock, type NodeId, sleep } from "@coterie/host";
import type { SnapshotMessage, SnapshotMeta } from "../gen/log.ts";

export type Report = Pick<SnapshotMessage, "fileFormat" | "takesLiveCopy">;

const askEveryMs = 50;
const asksMax = 40;

/** Knows which format of files each member can install. A member may restart with another release, so a report serves one transfer. */
export class FileFormats {
  readonly #clock: Clock;
  readonly #ask: (member: NodeId) => void;
  readonly #formats: Map<NodeId, Report> = new Map();

  constructor(clock: Clock, ask: (member: NodeId) => void) {
    this.#clock = clock;
    this.#ask = ask;
  }

  reported(member: NodeId, report: Report): void {
    this.#formats.set(member, report);
  }

  takesLiveCopy(member: NodeId): boolean {
    return this.#formats.get(member)?.takesLiveCopy === true;
  }

  forget(member: NodeId): void {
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
  }
}
