import type { LeaderInspection } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { Cancel, NodeId } from "@coterie/ports";

export interface MemberHealthParts {
  readonly host: Pick<Host, "id" | "clock" | "health" | "warn">;
  readonly group: string;
  readonly electionTimeoutMs: number;
  readonly inspect: () => LeaderInspection;
  /** Tries to transfer the leadership. Never rejects. */
  readonly stepAside: () => Promise<void>;
}

const checkEveryMs = 100;

/** Connects a member with its node's health: a leader hands over when the node gets a problem, and a lost log is a problem. */
export class MemberHealth {
  readonly #parts: MemberHealthParts;
  readonly #stopListening: Cancel | undefined;
  #cancelHandover: Cancel | undefined;
  #cancelCheck: Cancel | undefined;
  #endProblem: Cancel | undefined;
  #isStopped = false;

  constructor(parts: MemberHealthParts) {
    this.#parts = parts;
    this.#stopListening = parts.host.health?.onProblem(() => this.#handOverIn(0));
  }

  /** A member that is elected while its node has a problem keeps leading, because all nodes may have that problem. */
  #handOverIn(ms: number): void {
    const { host, inspect, stepAside, electionTimeoutMs } = this.#parts;
    if (this.#isStopped || this.#cancelHandover || inspect().role !== "leader") return;
    this.#cancelHandover = host.clock.wake(host.clock.now() + ms, async () => {
      const hasProblem = host.health!.problems.length > 0;
      if (hasProblem) await stepAside();
      this.#cancelHandover = undefined;
      // New commands wait during each attempt, so attempts must be rare.
      if (hasProblem) this.#handOverIn(5 * electionTimeoutMs);
    });
  }

  /** Called when `leader` knows of acknowledged entries that this member's log no longer has. */
  wentBack(leader: NodeId): void {
    const { host, group } = this.#parts;
    const text = `Node ${host.id} has lost entries of group "${group}" that it had acknowledged to ${leader}. Its disk has gone back to an earlier state. The node does not vote in that group until it has caught up.`;
    if (host.health === undefined) return host.warn(text);
    if (this.#endProblem) return;
    this.#endProblem = host.health.impair(text, { isDamage: true });
    this.#check();
  }

  #check(): void {
    const { host, group, inspect } = this.#parts;
    if (inspect().isRestoring) {
      this.#cancelCheck = host.clock.wake(host.clock.now() + checkEveryMs, () => this.#check());
      return;
    }
    this.#endProblem!();
    this.#endProblem = undefined;
    host.health!.repaired(`Node ${host.id} has caught up with group "${group}", and votes again.`);
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopListening?.();
    this.#cancelHandover?.();
    this.#cancelCheck?.();
    this.#endProblem?.();
  }
}
