import { createLamportClock, type LamportClock } from "@coterie/clocks";
import type { NodeId } from "@coterie/ports";
import type { Message, Request } from "../gen/mutex.ts";
import { Arbiter } from "./arbiter.ts";
import type { Algorithm, MutexCoreOptions, MutexEffect } from "./mutex-core.ts";
import { quorumOf } from "./quorum.ts";
import { isSame } from "./request-order.ts";

type Kind = NonNullable<Message["kind"]>;

/**
 * Maekawa's algorithm: a node asks a quorum of at most 2√n nodes, and gets the lock once each has granted its request. Any two
 * quorums share an arbiter, which grants one request at a time. To avoid deadlocks, a node whose request has failed at an
 * arbiter returns its other grants if earlier requests need them.
 */
export class MaekawaCore implements Algorithm {
  readonly #options: MutexCoreOptions;
  readonly #quorum: readonly NodeId[];
  readonly #clock: LamportClock;
  readonly #arbiter: Arbiter;
  #request: Request | undefined;
  #isInside = false;
  readonly #grants: Map<NodeId, Request> = new Map();
  /** Arbiters that have granted an earlier request, or to which this node has returned its grant. */
  readonly #failed: Set<NodeId> = new Set();
  /** Arbiters that want their grant back if this node's request fails. */
  readonly #inquired: Set<NodeId> = new Set();
  /** The number of the last grant returned to each arbiter. Late messages about earlier grants are ignored. */
  readonly #yielded: Map<NodeId, number> = new Map();
  #resendAt = Number.NEGATIVE_INFINITY;
  /** Messages from this node to itself, because it is in its own quorum. They are handled at the end of each step. */
  readonly #ownMessages: Kind[] = [];
  #effects: MutexEffect[] = [];
  sent = 0;

  constructor(options: MutexCoreOptions) {
    const { id, nodes } = options;
    this.#options = options;
    this.#quorum = quorumOf(id, nodes);
    this.#clock = createLamportClock(id);
    const askedBy = nodes.filter((node) => node !== id && quorumOf(node, nodes).includes(id));
    this.#arbiter = new Arbiter(askedBy, (to, kind) => this.#tell(to, kind));
  }

  get deadline(): number {
    const isWaiting = this.#arbiter.isRecalling || (this.#request !== undefined && !this.#isInside);
    return isWaiting ? this.#resendAt : Number.POSITIVE_INFINITY;
  }

  enter(now: number): void {
    const { id, process } = this.#options;
    this.#request = { time: this.#clock.tick().time, node: id, process, grant: 0 };
    this.#ask(now);
    this.#handleOwn();
  }

  leave(_now: number): void {
    const request = this.#request!;
    this.#request = undefined;
    this.#isInside = false;
    this.#grants.clear();
    this.#failed.clear();
    this.#inquired.clear();
    for (const to of this.#quorum) this.#tell(to, { $case: "release", value: request });
    this.#handleOwn();
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    this.#arbiter.recall();
    this.#ask(now);
    this.#handleOwn();
  }

  receive(from: NodeId, { kind }: Message, _now: number): void {
    if (kind === undefined || from === this.#options.id || !this.#options.nodes.includes(from)) return;
    this.#handleMessage(from, kind);
    this.#handleOwn();
  }

  /** An arbiter that has restarted has forgotten its grants. It uses `recall` to find grants in use. */
  meet(arbiter: NodeId, _hasRestarted: boolean, now: number): void {
    this.#resendAt = now;
    this.#yielded.delete(arbiter);
    if (!this.#isInside) this.#grants.delete(arbiter);
  }

  #handleMessage(from: NodeId, kind: Kind): void {
    if (kind.$case === "ask") {
      this.#clock.receive(kind.value.time);
      this.#arbiter.onAsk(kind.value);
    } else if (kind.$case === "yield") this.#arbiter.onYield(kind.value);
    else if (kind.$case === "release") this.#arbiter.onRelease(kind.value);
    else if (kind.$case === "recalled") this.#arbiter.onRecalled(from);
    else if (kind.$case === "recall") this.#onRecall(from);
    else if (kind.$case === "grant") this.#onGrant(from, kind.value);
    else if (kind.$case === "inquire") this.#onInquire(from, kind.value);
    else if (kind.$case === "failed") this.#onFailed(from, kind.value);
  }

  #onRecall(arbiter: NodeId): void {
    // Does not reply while this node has the lock. The arbiter will ask again.
    if (this.#isInside && this.#grants.has(arbiter)) return;
    this.#grants.delete(arbiter);
    this.#tell(arbiter, { $case: "recalled", value: true });
  }

  #onGrant(arbiter: NodeId, grant: Request): void {
    if (!isSame(grant, this.#request)) return this.#tell(arbiter, { $case: "release", value: grant });
    if (this.#isInside || grant.grant <= (this.#yielded.get(arbiter) ?? 0)) return;
    this.#grants.set(arbiter, grant);
    this.#failed.delete(arbiter);
    // An arbiter's inquiry may have arrived before its grant.
    if (this.#failed.size > 0) this.#yield();
    if (this.#grants.size < this.#quorum.length) return;
    this.#isInside = true;
    this.#effects.push({ type: "entered" });
  }

  #onInquire(arbiter: NodeId, grant: Request): void {
    if (!isSame(grant, this.#request)) return this.#tell(arbiter, { $case: "release", value: grant });
    if (this.#isInside) return;
    if (grant.grant <= (this.#yielded.get(arbiter) ?? 0))
      return this.#tell(arbiter, { $case: "yield", value: grant });
    this.#inquired.add(arbiter);
    if (this.#failed.size > 0) this.#yield();
  }

  #onFailed(arbiter: NodeId, request: Request): void {
    if (this.#isInside || !isSame(request, this.#request)) return;
    this.#failed.add(arbiter);
    this.#yield();
  }

  #yield(): void {
    for (const arbiter of this.#inquired) {
      const grant = this.#grants.get(arbiter);
      if (grant === undefined) continue;
      this.#inquired.delete(arbiter);
      this.#grants.delete(arbiter);
      this.#yielded.set(arbiter, grant.grant);
      this.#failed.add(arbiter);
      this.#tell(arbiter, { $case: "yield", value: grant });
    }
  }

  #ask(now: number): void {
    this.#resendAt = now + this.#options.resendIntervalMs;
    if (this.#request === undefined || this.#isInside) return;
    for (const to of this.#quorum)
      if (!this.#grants.has(to)) this.#tell(to, { $case: "ask", value: this.#request });
  }

  #tell(to: NodeId, kind: Kind): void {
    if (to === this.#options.id) return void this.#ownMessages.push(kind);
    this.sent++;
    this.#effects.push({ type: "send", to, message: { kind } });
  }

  #handleOwn(): void {
    for (let kind = this.#ownMessages.shift(); kind !== undefined; kind = this.#ownMessages.shift())
      this.#handleMessage(this.#options.id, kind);
  }

  drain(): readonly MutexEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
