import type { Member, Membership } from "@coterie/gossip";
import { nextInstant } from "@coterie/log-engine";
import type { Deadline, Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { OpenGroups } from "@coterie/service-kit/internal/node";
import { awaitsVote } from "../peers/groups.ts";
import { publish } from "../peers/metadata.ts";
import type { DamagedLogs } from "../recovery/damaged-logs.ts";

const checkEveryMs = 1_000;
/** An election takes a few seconds. A node that hears no leader for this long is cut off, or the majority is lost. */
const leaderlessMs = 10_000;
const publishedMax = 160;
/** All metadata of a member must fit into 512 bytes. The rest is for the name of this field, and for other fields that grow. */
const metadataBytesMax = 440;

export interface ProblemWatchParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly groups: OpenGroups;
  readonly damagedLogs: DamagedLogs;
  readonly checkVoters: () => void;
  readonly isLeaving: () => boolean;
  /** Resolves once the node has caught up with all groups, or with undefined if it has not joined yet. */
  readonly catchUp: () => Promise<object | undefined>;
}

/** The beginning of the first problem that a member has published, if it has one. */
export function problemsOf({ problem }: Member["metadata"]): readonly string[] {
  return problem ? [problem] : [];
}

/** Notices that this node runs without a leader, reports the end of a repair, and tells the other nodes about problems. */
export class ProblemWatch implements Disposable {
  readonly #parts: ProblemWatchParts;
  #ledAt: number;
  #endLeaderless: Cancel | undefined;
  #isCatchingUp = false;
  #isClosed = false;
  #cancel: Cancel = () => {};

  constructor(parts: ProblemWatchParts) {
    this.#parts = parts;
    this.#ledAt = parts.host.clock.now();
    this.#check();
  }

  /** Waits until this node has no problem. Throws a `TimeoutError` that names the problem, or the signal's reason. */
  async ended(deadline: Deadline): Promise<void> {
    const { id, health } = this.#parts.host;
    for (;;) {
      // A leader may have been elected since the last check.
      this.#checkLeaders();
      const [problem] = health?.problems ?? [];
      if (problem === undefined || this.#isClosed) return;
      await deadline.pause(`Node ${id} is not ready. ${problem}`);
    }
  }

  #check(): void {
    const { clock } = this.#parts.host;
    this.#cancel = clock.wake(nextInstant(clock.now(), checkEveryMs), () => this.#check());
    this.#checkLeaders();
    this.#parts.checkVoters();
    void this.#checkRepair();
    this.#publish();
  }

  #checkLeaders(): void {
    const { host, groups, isLeaving } = this.#parts;
    const names = [...groups].flatMap(([name, group]) => (group.inspect().leader === null ? [name] : []));
    if (names.length === 0 || this.#isClosed || isLeaving()) {
      this.#ledAt = host.clock.now();
      this.#endLeaderless?.();
      this.#endLeaderless = undefined;
    } else if (host.clock.now() >= this.#ledAt + leaderlessMs)
      this.#endLeaderless ??= host.health?.impair(
        `Node ${host.id} hears no leader of ${names.join(", ")}. Check that most voters are up, and that this node can reach them.`,
      );
  }

  async #checkRepair(): Promise<void> {
    const { groups, damagedLogs, catchUp } = this.#parts;
    if (!damagedLogs.isRepairing || this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    // After a failure, the next check tries again.
    const caughtUp = await catchUp().catch(() => undefined);
    this.#isCatchingUp = false;
    if (caughtUp && ![...groups.values()].some(awaitsVote)) damagedLogs.repaired();
  }

  #publish(): void {
    const { host, membership } = this.#parts;
    const text = (host.health?.problems[0] ?? "").replaceAll(/[^ !#-[\]-~]/g, (sign) =>
      sign === '"' ? "'" : "?",
    );
    const { problem: published = "", ...others } = membership.self.metadata;
    const room = metadataBytesMax - Buffer.byteLength(JSON.stringify(others));
    const length = Math.max(3, Math.min(publishedMax, room));
    const problem = text.length > length ? `${text.slice(0, length - 3)}...` : text;
    if (problem !== published) publish(membership, problem === "" ? others : { ...others, problem });
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#cancel();
    this.#endLeaderless?.();
  }
}
