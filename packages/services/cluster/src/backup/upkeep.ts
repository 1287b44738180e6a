import { errorText } from "@coterie/host";
import type { Archive } from "./archive.ts";
import type { Base } from "./layout.ts";
import { isBaseDue, oldestNeeded } from "./retention.ts";
import type { Segment } from "./segment.ts";
import type { UploaderParts } from "./uploader.ts";

type Link = Pick<Segment, "number" | "header">;

const everyMs = 600_000;

/** Looks after the objects that are in the bucket already. It runs next to the uploads, so that it does not delay those. */
export class Upkeep {
  readonly #parts: UploaderParts;
  readonly #signal: AbortSignal;
  #dueAt = 0;
  #isRunning = false;
  problem: string | undefined;

  constructor(parts: UploaderParts, signal: AbortSignal) {
    this.#parts = parts;
    this.#signal = signal;
  }

  get isDue(): boolean {
    return !this.#isRunning && this.#parts.host.clock.now() >= this.#dueAt;
  }

  isBaseDue(base: Base | undefined, last: Link): boolean {
    return isBaseDue(base, last, this.#parts.settings.retentionMs);
  }

  /** Whether an idle cluster needs a new restore point. */
  isPointDue(last: Link): boolean {
    return this.#parts.host.clock.wall() >= last.header.time + 86_400_000;
  }

  noteBase(): void {
    this.#dueAt = 0;
  }

  /** The caller must have made sure just now that the chain is its own. */
  start(archive: Archive, _last: Link, _base: Base | undefined): void {
    const { host, settings } = this.#parts;
    [this.#isRunning, this.#dueAt] = [true, host.clock.now() + everyMs];
    const prune = async (): Promise<undefined> => {
      const oldest = oldestNeeded(await archive.bases(), host.clock.wall() - settings.retentionMs);
      if (oldest) await archive.removeBefore(oldest, this.#signal);
    };
    void prune()
      .catch((error: unknown) => `The backup works, but cannot delete old objects. ${errorText(error)}`)
      .then((problem) => {
        [this.#isRunning, this.problem] = [false, problem];
      });
  }
}
