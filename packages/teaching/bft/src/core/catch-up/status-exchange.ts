import type { NodeId } from "@coterie/ports";
import type { Status } from "../../gen/bft.ts";
import type { Chain } from "../blocks/chain.ts";
import type { TendermintCore } from "../rounds/tendermint-core.ts";
import type { Outbox } from "../votes/outbox.ts";
import type { VoteLog } from "../votes/vote-log.ts";
import type { CatchUp } from "./catch-up.ts";
import { missing, statusOf } from "./status.ts";

export interface StatusExchangeParts {
  readonly id: NodeId;
  /** A number that increases with each start of this member. */
  readonly incarnation: number;
  /** Minimum interval between status messages while a block is being decided. */
  readonly askMs: number;
  readonly chain: Chain;
  readonly outbox: Outbox;
  readonly voteLog: VoteLog;
  readonly catchUp: CatchUp;
}

/** Interval between status messages while there is nothing to decide. */
const idleMs = 1_000;
/** Number of members to ask at a time. Members are asked in turn. */
const askedMax = 3;
/** The share of each validator in the interval between status messages. */
const memberMs = 20;

/** Exchanges status messages with other members, to find and send missing votes, proposals and blocks. */
export class StatusExchange {
  readonly #parts: StatusExchangeParts;
  /** The last reported height of each member. */
  readonly #heights: Map<NodeId, number> = new Map();
  #others: { readonly of: unknown; readonly ids: readonly NodeId[] } | undefined;
  #asked = 0;
  #sendAt: number;
  /**
   * Members that have replied since this member started; undefined once they are a quorum. Before that, this member signs
   * nothing: its folder may be an older copy, so it could contradict its own earlier votes.
   */
  #replied: Set<NodeId> | undefined = new Set();

  constructor(parts: StatusExchangeParts, now: number) {
    this.#parts = parts;
    this.#sendAt = now;
    this.#onReply(parts.id);
  }

  get mayVote(): boolean {
    return this.#replied === undefined;
  }

  get others(): readonly NodeId[] {
    const { id, chain } = this.#parts;
    const { members } = chain.validators;
    if (this.#others?.of !== members)
      this.#others = { of: members, ids: members.map((one) => one.id).filter((other) => other !== id) };
    return this.#others.ids;
  }

  /** Larger groups ask less often: their steps take longer, and replies would repeat votes that are still in transit. */
  get #askMs(): number {
    const { askMs, chain } = this.#parts;
    return Math.max(askMs, Math.min(idleMs, chain.validators.members.length * memberMs));
  }

  /** The lowest height that a validator may still request. */
  get lowest(): number {
    return Math.min(this.#parts.chain.height, ...this.others.map((id) => this.#heights.get(id) ?? 0));
  }

  get deadline(): number {
    return this.others.length > 0 ? this.#sendAt : Number.POSITIVE_INFINITY;
  }

  askSoon(now: number): void {
    this.#sendAt = Math.min(this.#sendAt, now + this.#askMs);
  }

  /** Called when this member has completed a step, so that it is probably not missing anything. */
  postpone(now: number): void {
    this.#sendAt = Math.max(this.#sendAt, now + this.#askMs);
  }

  /** Called when a height was decided. The next status message can wait, because this member is not missing anything. */
  askLater(now: number): void {
    this.#sendAt = now + idleMs;
  }

  ask(core: TendermintCore, now: number): void {
    const { others } = this;
    const count = this.mayVote ? Math.min(askedMax, others.length) : others.length;
    for (let i = 0; i < count; i++) this.send(others[this.#asked++ % others.length]!, core);
    this.#sendAt = now + (core.isAwake || !this.mayVote ? this.#askMs : idleMs);
  }

  send(to: NodeId, core: TendermintCore, replyTo = 0): void {
    const { incarnation, chain, outbox } = this.#parts;
    // A reply contains no request; otherwise two members that have just started would reply to each other forever.
    const request = { requestId: this.mayVote || replyTo > 0 ? 0 : incarnation, replyTo };
    outbox.send(to, { $case: "status", value: statusOf(chain, core, request) });
  }

  receive(from: NodeId, status: Status, core: TendermintCore, now: number): void {
    const { incarnation, chain } = this.#parts;
    if (chain.validators.get(from)) this.#heights.set(from, status.height);
    if (status.replyTo === incarnation && status.height <= chain.height) this.#onReply(from);
    this.#help(from, status, core, now);
    if (status.requestId > 0) this.send(from, core, status.requestId);
  }

  #onReply(from: NodeId): void {
    const { validators } = this.#parts.chain;
    const answered = this.#replied?.add(from) ?? [];
    const power = [...answered].reduce((sum, id) => sum + (validators.get(id)?.power ?? 0), 0);
    if (validators.isQuorum(power)) this.#replied = undefined;
  }

  #help(to: NodeId, status: Status, core: TendermintCore, now: number): void {
    const { chain, outbox, voteLog, catchUp } = this.#parts;
    if (status.height < chain.height) return catchUp.help(to, status.height, now);
    if (status.height > chain.height) return this.askSoon(now);
    if (status.previous === chain.previous) {
      for (const body of missing(chain, core, status)) outbox.send(to, body);
      return;
    }
    // The members have different histories. All votes together show which validators have broken the rules.
    outbox.send(to, { $case: "votes", value: { votes: voteLog.before } });
    catchUp.help(to, chain.height - 1, now);
  }
}
