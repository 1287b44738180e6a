import { sleepUntil } from "@coterie/node-kit";
import { type DigestPart, differingParts, namesOf } from "@coterie/state-machine/internal";
import type { Position } from "../../core/log.ts";
import { ChangedReplayError } from "../../errors.ts";
import type { Digest } from "../../gen/log.ts";
import { warnOfMachine } from "../../warn.ts";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";
import type { Hashing } from "./hashing.ts";
import type { StoredDigests } from "./stored-digests.ts";

export interface ReplayCheckParts {
  readonly applier: Pick<Applier, "withhold" | "resume">;
  readonly hashing: Pick<Hashing, "steps">;
  readonly stored: StoredDigests;
  readonly fail: (error: Error) => void;
}

/**
 * After a restart, a state in memory applies old commands again, perhaps with other code. This compares the outcome with the
 * digests that were stored before. Until then, the state serves no read and no snapshot.
 */
export class ReplayCheck {
  readonly #opened: OpenedLog;
  readonly #parts: ReplayCheckParts;
  /** The digests that the replay has not reached yet. */
  #expected: readonly Digest[];
  readonly #found: Digest[] = [];
  #hasBegun = false;
  #hasChanged = false;

  constructor(opened: OpenedLog, parts: ReplayCheckParts) {
    this.#opened = opened;
    this.#parts = parts;
    const { index } = opened.durable.recovered.applied;
    this.#expected = parts.stored.digests.filter((digest) => digest.index > index);
  }

  get isPending(): boolean {
    return this.#expected.length > 0;
  }

  /** Called before each slice. */
  begin(): void {
    if (!this.isPending || this.#hasBegun) return;
    this.#hasBegun = true;
    this.#parts.applier.withhold();
  }

  /** Called after each entry. */
  check({ index, term, time }: Position): Promise<void> | undefined {
    const [expected] = this.#expected;
    if (expected === undefined || (index < expected.index && term <= expected.term)) return undefined;
    if (index === expected.index && term === expected.term && time === expected.time)
      return this.#compare(expected);
    // A recovery or an adoption has replaced that entry.
    this.#parts.stored.replace([]);
    this.end();
    return undefined;
  }

  async #compare(expected: Digest): Promise<void> {
    const { clock } = this.#opened.host;
    const { hashing, stored } = this.#parts;
    const steps = hashing.steps({ sampleAt: expected.isWhole ? undefined : expected.index, like: expected });
    let next = steps.next();
    for (; !next.done; next = steps.next()) {
      await sleepUntil(clock, clock.now());
      if (!this.isPending) return;
    }
    const found = next.value;
    if (found) this.#found.push(found);
    const isComparable = found?.replayScheme === expected.replayScheme;
    const differing = isComparable ? differingParts(found, expected, true) : [];
    if (differing.length > 0) this.#judgeChange(expected, differing);
    else if (isComparable && expected.followsQuery) stored.enforce();
    if (!this.isPending) return;
    if (this.#expected.length > 1) this.#expected = this.#expected.slice(1);
    else {
      if (this.#hasChanged) stored.replace(this.#found);
      this.end();
    }
  }

  #judgeChange({ index, followsQuery }: Digest, differing: readonly DigestPart[]): void {
    const { host, options } = this.#opened;
    const { stored, fail } = this.#parts;
    const { group, acceptReplay = host.acceptsReplay } = options;
    // A time accepts the digests of all groups up to then, and no later ones.
    const isAccepted = acceptReplay === "always" || Date.parse(acceptReplay ?? "") >= stored.wallMs;
    const mayBeOfQuery = followsQuery && (!stored.isEnforced || options.divergence === "warn");
    if (!isAccepted && !mayBeOfQuery) {
      const token = new Date(Math.ceil(Math.max(host.clock.wall(), stored.wallMs))).toISOString();
      return fail(new ChangedReplayError(group, index, token, namesOf(differing)));
    }
    const why = isAccepted
      ? "as acceptReplay allows"
      : "because its queries may have changed the state. Check that neither a query nor a release does that";
    if (!this.#hasChanged)
      warnOfMachine(
        host,
        `The commands of group ${group} up to entry ${index} now give another state than before the restart. This member goes on with the new one, ${why}.`,
      );
    this.#hasChanged = true;
  }

  /** Also called when a snapshot replaces the state. */
  end(): void {
    if (this.isPending && this.#hasBegun) this.#parts.applier.resume();
    this.stop();
  }

  stop(): void {
    this.#expected = [];
  }
}
