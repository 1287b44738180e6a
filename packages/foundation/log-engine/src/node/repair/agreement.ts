import { Waiting } from "@coterie/node-kit";
import type { Clock, NodeId, Wait } from "@coterie/ports";
import type { Replica } from "@coterie/state-machine";
import { TimeoutError } from "../../errors.ts";
import type { MachineWord } from "../../gen/log.ts";
import { inGroup, type LogErrors } from "../../protocol.ts";
import { floorOf, presumedVersionOf, versionCheckOf } from "./known-versions.ts";
import { VersionBarrier } from "./version-barrier.ts";

export interface AgreementParts {
  readonly group: string;
  readonly clock: Clock;
  readonly errors: LogErrors;
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "version" | "level">;
  readonly stateMachine?: object;
  /** All other members except the witness, which has no state. */
  readonly others: () => readonly NodeId[];
  /** Resolves once `others` is up to date. */
  readonly barrier?: (wait: Wait) => Promise<void>;
  readonly send: (to: NodeId, report: MachineWord) => void;
}

/** The time between two requests to members that have not reported yet which commands they can apply. */
const askEveryMs = 100;
/** A member's report is requested again once it is this old. Commands do not wait for the new report. */
const recentMs = 10_000;
const silentMs = 1_000;
const pauseEnded = new Error("The pause has ended.");

/**
 * The information that members exchange about their state machines. Before a new kind of command gets into the log, every
 * member must have reported that it can apply the command. Otherwise a member would stop or diverge.
 */
export class Agreement {
  readonly #parts: AgreementParts;
  readonly #versions: Map<NodeId, { readonly version: number; readonly at: number }> = new Map();
  readonly #barrier: VersionBarrier | undefined;
  /** The callers share one timer, because separate timers for the same time could reorder their commands. */
  readonly #pauses: Waiting<never>;
  #pauseCount = 0;
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(parts: AgreementParts) {
    this.#parts = parts;
    this.#pauses = new Waiting(parts.clock);
    this.#barrier = parts.barrier && new VersionBarrier(parts.clock, parts.barrier);
  }

  /**
   * Resolves with the remaining time once every member can apply commands of that version. If the log already contains commands
   * of that version, no member is asked. Throws `MembersBehindError`, the errors of a barrier, or the signal's reason.
   */
  async allCan(version: number, { signal }: Wait, timeoutMs: number): Promise<number> {
    const { clock, errors, replica, others, stateMachine } = this.#parts;
    let began = clock.now();
    const deadline = began + timeoutMs;
    if (version > replica.version) throw new errors.MembersBehindError(version, ["this member"]);
    if (this.isWithinFloor(version)) return timeoutMs;
    const checked = stateMachine && versionCheckOf(stateMachine)?.(version, { signal, timeoutMs });
    if (checked) await checked;
    if (version > replica.level && this.#barrier?.isDue) {
      this.#ask(clock.now());
      try {
        await this.#barrier.pass(version, { signal, timeoutMs: deadline - clock.now() });
      } catch (error) {
        if (!(error instanceof TimeoutError) || signal?.aborted) throw error;
        const behind = this.#behind(version);
        if (behind.length > 0) throw new errors.MembersBehindError(version, behind);
        throw new errors.TimeoutError(
          inGroup("A proposal", this.#parts.group),
          timeoutMs,
          error.leader,
          false,
        );
      }
      began = clock.now();
    }
    while (version > replica.level) {
      const behind = this.#behind(version);
      const now = clock.now();
      if (now >= deadline && behind.length > 0) throw new errors.MembersBehindError(version, behind);
      this.#ask(now);
      // A member's version can fall, so an old report or a presumed version counts only if the member does not answer now.
      const isRecent = others().every((id) => this.#isRecent(id, now));
      if (behind.length === 0 && (isRecent || now >= Math.min(began + silentMs, (began + deadline) / 2)))
        break;
      await this.#pause(Math.min(deadline - now, askEveryMs), signal);
    }
    return deadline - clock.now();
  }

  /** Whether every member has that version, without being asked. */
  isWithinFloor(version: number): boolean {
    const { replica, stateMachine } = this.#parts;
    return stateMachine !== undefined && version <= Math.min(replica.version, floorOf(stateMachine));
  }

  #pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
    return this.#pauses
      .wait(++this.#pauseCount, { signal }, ms, { timedOut: () => pauseEnded })
      .catch(() => signal?.throwIfAborted());
  }

  #behind(version: number): NodeId[] {
    const { others, stateMachine } = this.#parts;
    const presumed = (id: NodeId): number => (stateMachine ? presumedVersionOf(stateMachine, id) : 0);
    return others().filter((id) => (this.#versions.get(id)?.version ?? presumed(id)) < version);
  }

  /** Called after entries were applied. */
  advanced(): void {
    this.#barrier?.reached(this.#parts.replica.level);
  }

  /**
   * Called for each new leader and each change of the members. Asks members for their versions before a caller needs them, so
   * that the first command of a new version does not fail because a member is down by then.
   */
  askEarly(): void {
    const { replica, others, send } = this.#parts;
    if (replica.version <= replica.level) return;
    for (const id of others())
      if ((this.#versions.get(id)?.version ?? -1) < replica.version)
        send(id, { version: replica.version, asks: true });
  }

  #isRecent(id: NodeId, now: number): boolean {
    return now - (this.#versions.get(id)?.at ?? Number.NEGATIVE_INFINITY) < recentMs;
  }

  #ask(now: number): void {
    if (now < this.#askedAt + askEveryMs) return;
    this.#askedAt = now;
    const { others, replica, send } = this.#parts;
    for (const id of others()) {
      const { version } = this.#versions.get(id) ?? {};
      if (!this.#isRecent(id, now) || version === undefined || version < replica.version)
        send(id, { version: replica.version, asks: true });
    }
  }

  /** Called when another member has reported which commands it can apply. */
  reported(from: NodeId, { version, asks }: MachineWord): void {
    const { clock, replica, send } = this.#parts;
    this.#versions.set(from, { version, at: clock.now() });
    if (asks) send(from, { version: replica.version, asks: false });
  }
}
