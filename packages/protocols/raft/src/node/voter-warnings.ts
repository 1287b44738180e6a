import type { Cancel, Host, NodeId } from "@coterie/host";
import { linksOf } from "@coterie/log-engine/internal";
import type { MessageBody } from "../consensus-protocol.ts";
import type { LeaderCore } from "../core/leader-core.ts";

type WarningHost = Pick<Host, "id" | "clock" | "transport" | "warn">;
type Core = Pick<LeaderCore<MessageBody, never>, "inspection" | "otherPriorities">;

/** A healthy voter is confirmed within a few election timeouts after it has the log. */
const patienceTimeouts = 10;
const patienceMsMin = 10_000;
/** A host warns of a problem again only if none of its groups has found it for this long. */
const sameProblemMs = 600_000;
const problemsMax = 4_096;
/** When each problem was last found. By the links of a host, which all its groups share. */
const found: WeakMap<object, Map<string, number>> = new WeakMap();

/** A voter that does not count. The timer begins once its log has `index`, because it may have to catch up first. */
interface Uncounted {
  readonly index: number;
  cancel?: Cancel;
}

/** Warns the operator of voters that do not count, and of founders whose priorities differ. */
export class VoterWarnings {
  readonly #host: WarningHost;
  readonly #group: string;
  readonly #core: Core;
  readonly #patienceMs: number;
  readonly #uncounted: Map<NodeId, Uncounted> = new Map();

  constructor(host: WarningHost, group: string, core: Core, electionTimeoutMs: number) {
    this.#host = host;
    this.#group = group;
    this.#core = core;
    this.#patienceMs = Math.max(patienceMsMin, patienceTimeouts * electionTimeoutMs);
  }

  /** Called when the role has changed. */
  roleChanged(): void {
    this.stop();
    const { otherPriorities, inspection } = this.#core;
    if (otherPriorities === undefined || inspection.role !== "leader") return;
    const { leader, here, there } = otherPriorities;
    this.#warn(
      "priorities",
      `The founders of group "${this.#group}" have different priorities, so they may take the leadership from each other: ${this.#host.id} has { ${here} }, and ${leader} has { ${there} }. Call changeMembers on the leader, with a priority for every voter.`,
    );
  }

  /** Called regularly while this member leads and sends messages. */
  checkVoters(): void {
    const { members, commitIndex, matchIndex } = this.#core.inspection;
    for (const [id, { cancel }] of this.#uncounted) {
      if (this.#isUncounted(id)) continue;
      cancel?.();
      this.#uncounted.delete(id);
    }
    for (const id of members.voters) {
      if (!this.#isUncounted(id)) continue;
      const voter = this.#uncounted.get(id) ?? { index: commitIndex };
      this.#uncounted.set(id, voter);
      if (matchIndex(id) >= voter.index) voter.cancel ??= this.#warnLater(id);
    }
  }

  /** The voter may seem silent, because a host that knows no members sends no heartbeats to their hosts. */
  #isUncounted(id: NodeId): boolean {
    const { members, isUncounted } = this.#core.inspection;
    return members.isVoter(id) && isUncounted?.(id) === true;
  }

  #warnLater(id: NodeId): Cancel {
    // A simulated `warn` has a clock whose timers do not change the run, so that saved plans replay.
    const { clock } =
      (this.#host.warn as { simulated?: Pick<Host, "clock"> } | undefined)?.simulated ?? this.#host;
    return clock.wake(clock.now() + this.#patienceMs, () => {
      if (!this.#isUncounted(id)) return;
      const cure = this.#core.inspection.members.isWitness(id)
        ? `remove("${id}") and then addWitness("${id}")`
        : `addVoter("${id}")`;
      this.#warn(
        `uncounted ${id}`,
        `${id} is a voter of group "${this.#group}", but its vote does not count, so the group survives fewer failures. The other voters have not confirmed its folder, which is new or restored. Start all voters. If they are running, call ${cure}.`,
      );
    });
  }

  #warn(problem: string, text: string): void {
    const links = linksOf(this.#host.transport);
    if ((found.get(links)?.size ?? problemsMax) >= problemsMax) found.set(links, new Map());
    const [problems, now] = [found.get(links)!, this.#host.clock.now()];
    const isNews = now - (problems.get(problem) ?? Number.NEGATIVE_INFINITY) > sameProblemMs;
    problems.set(problem, now);
    if (isNews) this.#host.warn(`${text} Check the other groups too: this host names only the first.`);
  }

  stop(): void {
    for (const { cancel } of this.#uncounted.values()) cancel?.();
    this.#uncounted.clear();
  }
}
