import type { Cancel, Host, NodeId } from "@coterie/host";
import type { Position } from "../../core/log.ts";
import type { DefaultDigest } from "../../gen/log.ts";
import { warnOfMachine } from "../../warn.ts";
import type { Applier } from "../applying/applier.ts";

type Steps = Iterator<void, Pick<DefaultDigest, "scheme" | "hashes"> | undefined>;

export interface DefaultDigestsParts {
  readonly host: Pick<Host, "id" | "clock" | "health" | "warn">;
  readonly group: string;
  readonly applier: Pick<Applier, "position" | "isIdle" | "isRestoring">;
  readonly digest: (sampleAt?: number) => Steps;
  readonly others: () => readonly NodeId[];
  readonly send: (to: NodeId, digest: DefaultDigest) => void;
  readonly differs: (index: number, member: NodeId) => void;
}

/** The first command in each such period of log time is followed by a sample, so all members choose the same command. */
const sampleMs = 2_000;
/** The whole state is hashed once it has not changed for this long. */
const quietMs = 1_000;
/** Each step, of about a millisecond, postpones the next hash of the whole state by this much. */
const restMsPerStep = 200;
const keptMax = 8;
const warnEveryMs = 3_600_000;

/** Compares the members' states if the state machine has no digest of its own. Only reports a difference. */
export class DefaultDigests {
  readonly #parts: DefaultDigestsParts;
  /** The latest digests of each member, including this one. */
  readonly #latest: Map<NodeId, DefaultDigest[]> = new Map();
  #period: number;
  #sampledAt = Number.NEGATIVE_INFINITY;
  #warnedAt = Number.NEGATIVE_INFINITY;
  #restsUntil = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | undefined;
  #isStopped = false;

  constructor(parts: DefaultDigestsParts) {
    this.#parts = parts;
    this.#period = Math.floor(parts.applier.position.time / sampleMs);
    this.changed();
  }

  /** Called right after each command. */
  applied({ index, time }: Position): void {
    const period = Math.floor(time / sampleMs);
    if (period === this.#period) return;
    this.#period = period;
    const { host, digest, others } = this.#parts;
    // Log time passes quickly while a member catches up.
    if (host.clock.now() - this.#sampledAt < sampleMs / 4 || this.#isStopped) return;
    this.#sampledAt = host.clock.now();
    if (others().length === 0) return;
    const steps = digest(index);
    while (!this.#step(steps, index));
  }

  /** Called after each slice and each restore. */
  changed(): void {
    if (this.#cancel || this.#isStopped) return;
    const { host, applier, digest } = this.#parts;
    const at = Math.max(host.clock.now() + quietMs, this.#restsUntil);
    this.#hashAt(at, applier.position, digest());
  }

  #hashAt(at: number, position: Position, steps: Steps): void {
    const { host, applier, others } = this.#parts;
    this.#cancel = host.clock.wake(at, () => {
      this.#cancel = undefined;
      if (!applier.isIdle || applier.isRestoring) return;
      if (applier.position !== position) return this.changed();
      if (position.index === 0 || others().length === 0) return;
      this.#restsUntil = Math.max(this.#restsUntil, host.clock.now()) + restMsPerStep;
      if (!this.#step(steps, position.index)) this.#hashAt(host.clock.now() + 1, position, steps);
    });
  }

  /** Returns whether this was the last step. */
  #step(steps: Steps, index: number): boolean {
    const { host, others, send } = this.#parts;
    let next: ReturnType<Steps["next"]>;
    try {
      next = steps.next();
    } catch {
      // A getter in the state has thrown, which the next snapshot reports.
      return true;
    }
    if (!next.done || !next.value) return next.done === true;
    const own = { ...next.value, index, isReply: false };
    this.#keep(host.id, own);
    for (const id of others()) {
      send(id, own);
      if (this.#conflict(id, own)) this.#report(index, id);
    }
    return true;
  }

  reported(from: NodeId, digest: DefaultDigest): void {
    const { host, others, send } = this.#parts;
    if (this.#isStopped) return;
    const members = [host.id, ...others()];
    for (const id of this.#latest.keys()) if (!members.includes(id)) this.#latest.delete(id);
    if (!members.includes(from) || (digest.isReply && this.#comparable(from, digest))) return;
    this.#keep(from, digest);
    const own = this.#conflict(host.id, digest);
    if (!own) return;
    // The sender may have been down when this member sent its digest.
    if (!digest.isReply) send(from, { ...own, isReply: true });
    this.#report(digest.index, from);
  }

  #keep(member: NodeId, digest: DefaultDigest): void {
    this.#latest.set(member, [digest, ...(this.#latest.get(member) ?? [])].slice(0, keptMax));
  }

  #comparable(member: NodeId, { index, scheme }: DefaultDigest): DefaultDigest | undefined {
    return this.#latest.get(member)?.find((one) => one.index === index && one.scheme === scheme);
  }

  #conflict(member: NodeId, digest: DefaultDigest): DefaultDigest | undefined {
    const other = this.#comparable(member, digest);
    return other?.hashes.some((hash) => digest.hashes.includes(hash)) ? undefined : other;
  }

  #report(index: number, member: NodeId): void {
    const { host, group, differs } = this.#parts;
    differs(index, member);
    if (host.clock.now() - this.#warnedAt < warnEveryMs) return;
    this.#warnedAt = host.clock.now();
    const text = `The replicas of group ${group} have diverged: after entry ${index}, the state of ${host.id} differs from that of ${member}. Both keep running. Check that apply uses neither Date.now() (use at.time) nor Math.random(), and that no release has changed the effect of an existing command. See "Divergence" in docs/state-machines.md of @coterie/raft.`;
    if (host.health) host.health.damaged(text);
    else warnOfMachine(host, text);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }
}
