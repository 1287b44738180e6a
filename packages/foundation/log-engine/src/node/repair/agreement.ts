import { type Clock, type NodeId, type Wait, Waiting } from "@coterie/host";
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
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "version" | "level" | "digest">;
  readonly stateMachine?: object;
  /** All other members except the witness, which has no state. */
  readonly others: () => readonly NodeId[];
  /** Resolves once `others` is up to date. */
  readonly barrier?: (wait: Wait) => Promise<void>;
  readonly send: (to: NodeId, report: MachineWord) => void;
  /** Whether that member's state has other fields than this member's, because their programs differ. */
  readonly hasOtherFields?: (report: MachineWord) => boolean;
  /** Called when members with the same applied entries have different states. `isHere`: this member is in the minority. */
  readonly differs: (index: number, members: readonly NodeId[], isHere: boolean) => void;
  /** Called when all members have reported their digests, and no state has a majority. */
  readonly split?: (index: number) => void;
}

/** The time between two requests to members that have not reported yet which commands they can apply. */
const askEveryMs = 100;
/** A member's report is requested again once it is this old. Commands do not wait for the new report. */
const recentMs = 10_000;
const silentMs = 1_000;
/** Digests are kept and compared for this many of the latest indexes. */
const keptMax = 8;
const pauseEnded = new Error("The pause has ended.");

/**
 * The information that members exchange about their state machines. Before a new kind of command gets into the log, every
 * member must have reported that it can apply the command. Otherwise a member would stop or diverge. Members also exchange
 * digests of their states from time to time, to find members that have diverged.
 */
export class Agreement {
  readonly #parts: AgreementParts;
  readonly #versions: Map<NodeId, { readonly version: number; readonly at: number }> = new Map();
  /** The members' digests after each of the latest entries, by index. This member's own digest has the key "". */
  readonly #digests: Map<number, Map<NodeId, string>> = new Map();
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
        send(id, { version: replica.version, asks: true, index: 0, digest: "" });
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
        send(id, { version: replica.version, asks: true, index: 0, digest: "" });
    }
  }

  /** Called when another member has reported which commands it can apply, possibly with a digest of its state. */
  reported(from: NodeId, report: MachineWord): void {
    const { version, asks, index, digest } = report;
    const { clock, replica, send, hasOtherFields } = this.#parts;
    this.#versions.set(from, { version, at: clock.now() });
    if (asks) send(from, { version: replica.version, asks: false, index: 0, digest: "" });
    // Another release may have another digest of a correct state.
    if (index > 0 && version === replica.version && !hasOtherFields?.(report))
      this.#compare(index, from, digest);
  }

  /** Sends the digest of this member's state at `index` to the other members. */
  applied(index: number): void {
    const { others, replica, send } = this.#parts;
    const digest = replica.digest();
    if (digest === undefined) return;
    for (const id of others()) send(id, { version: replica.version, asks: false, index, digest });
    this.#compare(index, "", digest);
  }

  /** Called when this member's state was replaced, so that its earlier digests no longer count. */
  forgetOwn(): void {
    for (const digests of this.#digests.values()) digests.delete("");
  }

  #compare(index: number, member: NodeId, digest: string): void {
    const digests = this.#digests.get(index) ?? new Map<NodeId, string>();
    this.#digests.set(index, digests.set(member, digest));
    while (this.#digests.size > keptMax) this.#digests.delete(Math.min(...this.#digests.keys()));
    const own = digests.get("");
    if (own === undefined) return;
    const membersWith = (one: string): NodeId[] =>
      [...digests.keys()].filter((id) => digests.get(id) === one);
    const most = (this.#parts.others().length + 1) / 2;
    const states = new Set(digests.values());
    if (digests.size >= 2 * most && [...states].every((one) => membersWith(one).length <= most))
      this.#parts.split?.(index);
    for (const other of states) {
      if (other === own || !(member === "" || digest === other || digest === own)) continue;
      const members = membersWith(other);
      if (members.length > most) this.#parts.differs(index, members, true);
      else if (member === "" || members.includes(member)) this.#parts.differs(index, members, false);
    }
  }
}
