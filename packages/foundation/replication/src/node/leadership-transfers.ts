import { Checks, type ConsensusErrors } from "@coterie/log-engine";
import { Waiting } from "@coterie/node-kit";
import type { Clock, NodeId, Wait } from "@coterie/ports";
import type { MessageBody } from "../consensus-protocol.ts";
import type { LeaderCore } from "../core/leader-core.ts";
import type { HandoverFailure } from "../core/replication-state.ts";

/** The part of the core that this file uses, for any protocol. */
type Core = Pick<LeaderCore<MessageBody, never>, "transferLeadership" | "inspection">;

interface Handover {
  readonly to: NodeId;
  /** The term in which the transfer began. */
  readonly term: number;
}

/** Callers that are waiting for a leadership transfer. */
export class LeadershipTransfers {
  readonly #group: string;
  readonly #clock: Clock;
  readonly #core: Core;
  readonly #errors: ConsensusErrors;
  readonly #waiting: Waiting<void>;
  readonly #pending: Map<number, Handover> = new Map();
  #next = 1;

  constructor(clock: Clock, core: Core, errors: ConsensusErrors, group: string) {
    this.#group = group;
    this.#clock = clock;
    this.#core = core;
    this.#errors = errors;
    this.#waiting = new Waiting(clock);
  }

  /** Resolves once another member leads. Throws at once if there is no successor. */
  begin(named: NodeId | undefined, wait: Wait, timeoutMs: number): Promise<void> {
    const { MembersChangeError, NotLeaderError, TimeoutError, TransferFailedError } = this.#errors;
    new Checks(this.#errors).wait(wait);
    const to = this.#core.transferLeadership(named, this.#clock.now());
    const { id, leader, role, term, members } = this.#core.inspection;
    if (role !== "leader") throw new NotLeaderError("transfer the leadership", leader);
    if (to === null) {
      if (named === undefined) throw new TransferFailedError(null, "nobody");
      if (named === id) throw new TransferFailedError(id, "leads");
      throw new MembersChangeError(members.isWitness(named) ? "is-witness" : "no-voter", named);
    }
    const number = this.#next++;
    this.#pending.set(number, { to, term });
    const timedOut = (): Error =>
      new TimeoutError(`A transfer of the leadership in group "${this.#group}"`, timeoutMs, leader, false);
    return this.#waiting
      .wait(number, wait, timeoutMs, { timedOut, aborted: () => {} })
      .finally(() => this.#pending.delete(number));
  }

  /** Called when this member learns of a leader. */
  leaderFound(self: NodeId, leader: NodeId, inTerm: number): void {
    for (const [number, { to, term }] of this.#pending) {
      if (inTerm <= term) continue;
      if (leader === self) this.#waiting.refuse(number, new this.#errors.TransferFailedError(to, "kept"));
      else this.#waiting.answer(number, undefined);
    }
  }

  failed(successor: NodeId, reason: HandoverFailure): void {
    for (const [number, { to }] of this.#pending)
      if (to === successor) this.#waiting.refuse(number, new this.#errors.TransferFailedError(to, reason));
  }

  refuseAll(error: () => Error): void {
    this.#waiting.refuseAll(error);
  }
}
