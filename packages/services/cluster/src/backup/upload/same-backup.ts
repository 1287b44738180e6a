import type { Clock, NodeId } from "@coterie/ports";
import type { Archive } from "../format/archive.ts";
import type { Place } from "../format/layout.ts";
import { isDamage } from "../format/objects.ts";

const retryMs = 60_000;

/**
 * Checks that a node finds the uploader's backup under its own URL and key. Otherwise, each uploader would continue a backup of its
 * own, and a restore could take one that has ended long ago.
 */
export class SameBackupCheck {
  readonly #clock: Clock;
  readonly #open: () => Archive;
  /** The run that this node has found. Another bucket or folder would have another run. */
  #foundRun: string | undefined;
  #checkAt = 0;
  problem: string | undefined;

  constructor(clock: Clock, open: () => Archive) {
    this.#clock = clock;
    this.#open = open;
  }

  /** `last` is the uploader's last segment. Never rejects. */
  async check(uploader: NodeId, last: Place): Promise<void> {
    if (last.run === this.#foundRun) this.problem = undefined;
    if (last.run === this.#foundRun || this.#clock.now() < this.#checkAt) return;
    this.#checkAt = Number.POSITIVE_INFINITY;
    const archive = this.#open();
    const report = (finding: string): void => {
      this.problem = `This node does not find the backup that ${uploader} uploads. ${finding} Give all nodes the same bucket or shared folder, and the same key.`;
    };
    try {
      const { header } = await archive.branch(last.branch).segment(last.number);
      if (header.run.id === last.run) [this.#foundRun, this.problem] = [last.run, undefined];
      else report(`${archive.url} has another backup.`);
    } catch (error) {
      // A bucket that fails proves nothing.
      if (isDamage(error)) report(error.message);
    }
    this.#checkAt = this.#foundRun === last.run ? 0 : this.#clock.now() + retryMs;
  }
}
