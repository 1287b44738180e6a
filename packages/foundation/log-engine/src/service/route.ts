// The way from a client to one shard. Every request can be repeated, so the route sends it to one node after another, and takes the
// first result. It sends nothing while no call is open.
import { type Host, type WaitFailures, Waiting } from "@coterie/node-kit";
import { RemoteError, type Rpc, TooManyCallsError } from "@coterie/node-kit/rpc";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import { BusyError, MemberRefusedError, StoppedError, TimeoutError } from "../errors.ts";
import { isTooLarge } from "../follow/queued-calls.ts";
import type { CurrentMembers, Refusal } from "../gen/follow.ts";
import { ServiceRequest_Kind as Kind, type ServiceRequest, type ServiceResponse } from "../gen/service.ts";
import { inGroup } from "../protocol.ts";
import { askMethod, commandMethod, pollMs } from "./wire.ts";

export interface RouteParts {
  /** The name of the shard's log. */
  readonly group: string;
  /** The nodes that may have a replica, the most likely first. */
  readonly candidates: () => readonly NodeId[];
  /** Called with each new list of members. */
  readonly learn?: (members: CurrentMembers) => void;
}

export type Request = Pick<ServiceRequest, "kind" | "body" | "once"> & { readonly commandVersion?: number };

interface Call {
  readonly id: number;
  readonly request: Request;
  readonly deadline: number;
  /** The node of the latest attempt; undefined during a pause. */
  to: NodeId | undefined;
  /** When the latest attempt counts as unanswered, or the pause ends. */
  dueAt: number;
  attempts: number;
  silences: number;
  /** The attempts that are open, or may have taken effect. */
  doubts: number;
  /** The nodes whose last response said that they have diverged, with its message. */
  diverged?: Map<NodeId, string>;
}

/** A node that has answered nothing for this long is left. A call that meets more silences waits longer, up to eight times. */
const silenceMs = 1_000;
/** A silent or diverged leader is not tried again for this long, because the others can still forward calls to it. */
const avoidMs = 10_000;
/** How often the open calls are checked. It is also the pause after all nodes have refused a call. */
const checkMs = 100;
/** A node that has an attempt gives it up after this time. */
const attemptMsMax = 60_000;

export class Route implements Disposable {
  readonly #host: Host;
  readonly #rpc: Rpc;
  readonly #parts: RouteParts;
  readonly #calls: Map<number, Call> = new Map();
  readonly #waiting: Waiting<Uint8Array>;
  #numbers = 0;
  #current: NodeId | undefined;
  /** When the current node has last completed a request. */
  #servedAt = Number.NEGATIVE_INFINITY;
  /** When each node was left because it was silent or diverged. */
  readonly #leftAt: Map<NodeId, number> = new Map();
  #leader: NodeId | null = null;
  #members: CurrentMembers | undefined;
  #cancelCheck: Cancel | undefined;
  #isClosed = false;

  constructor(host: Host, rpc: Rpc, parts: RouteParts) {
    this.#host = host;
    this.#rpc = rpc;
    this.#parts = parts;
    this.#waiting = new Waiting(host.clock);
  }

  /** Resolves with the response's body. An error's `mayCommit` is false only if no attempt can have taken effect. */
  async send(request: Request, wait: Wait, timeoutMs: number): Promise<Uint8Array> {
    wait.signal?.throwIfAborted();
    if (this.#isClosed) throw new StoppedError(false);
    const [id, deadline] = [++this.#numbers, this.#host.clock.now() + timeoutMs];
    const call: Call = {
      id,
      request,
      deadline,
      to: undefined,
      dueAt: 0,
      attempts: 0,
      silences: 0,
      doubts: 0,
    };
    this.#calls.set(id, call);
    const answer = this.#waiting.wait(id, wait, timeoutMs, this.#failures);
    this.#attempt(call);
    this.#checkLater();
    return answer;
  }

  timedOut(what: string, timeoutMs: number, mayCommit: boolean): Error {
    return new TimeoutError(inGroup(what, this.#parts.group), timeoutMs, this.#leader, mayCommit);
  }

  readonly #failures: WaitFailures = {
    aborted: (id) => this.#calls.delete(id),
    timedOut: (id, timeoutMs) => {
      const call = this.#calls.get(id)!;
      this.#calls.delete(id);
      const what = call.request.kind === Kind.COMMAND ? "A proposal" : "A call";
      const error = this.timedOut(what, timeoutMs, mayCommit(call));
      const [divergence] = call.diverged?.values() ?? [];
      return divergence ? Object.assign(error, { message: `${error.message} ${divergence}` }) : error;
    },
  };

  #nodes(): NodeId[] {
    return [...new Set([...(this.#members?.voters.map(({ id }) => id) ?? []), ...this.#parts.candidates()])];
  }

  /** Until a member has listed the voters, any candidate may be one. */
  #voters(): NodeId[] {
    return this.#members?.voters.map(({ id }) => id) ?? this.#nodes();
  }

  #attempt(call: Call): void {
    const now = this.#host.clock.now();
    const { kind, body, once, commandVersion = 0 } = call.request;
    this.#current ??= this.#nodes()[0]!;
    const to = this.#current;
    call.to = to;
    call.dueAt = now + silenceMs * 2 ** Math.min(3, call.silences >> 1) + (kind === Kind.POLL ? pollMs : 0);
    call.doubts++;
    const attempt = ++call.attempts;
    const request = {
      kind,
      body,
      once,
      commandVersion,
      group: this.#parts.group,
      membersVersion: this.#members?.version ?? 0,
    };
    const timeoutMs = Math.max(1, Math.min(attemptMsMax, call.deadline - now));
    this.#rpc.call(to, kind === Kind.COMMAND ? commandMethod : askMethod, request, { timeoutMs }).then(
      (response) => this.#onResponse(call, attempt, to, response),
      (error: unknown) => this.#onRefusal(call, attempt, to, refusalOfCall(error)),
    );
  }

  #onResponse(
    call: Call,
    attempt: number,
    from: NodeId,
    { body, refusal, leader, members }: ServiceResponse,
  ): void {
    if (this.#isClosed) return;
    if (members && members.voters.length > 0) {
      this.#members = members;
      this.#parts.learn?.(members);
    }
    const now = this.#host.clock.now();
    if (refusal?.code.endsWith("_DIVERGED")) {
      this.#leftAt.set(from, now);
      call.diverged ??= new Map();
      call.diverged.set(from, refusal.message);
    } else call.diverged?.delete(from);
    if (refusal?.elsewhere) return this.#onRefusal(call, attempt, from, refusal);
    this.#leftAt.delete(from);
    this.#leader = leader || null;
    if (from === this.#current && call.request.kind !== Kind.POLL) this.#servedAt = now;
    // The leader saves each call two hops.
    const isAvoided = now - (this.#leftAt.get(leader) ?? Number.NEGATIVE_INFINITY) < avoidMs;
    if (from === this.#current && leader !== "" && !isAvoided) this.#current = leader;
    if (refusal) return this.#onRefusal(call, attempt, from, refusal);
    if (this.#calls.delete(call.id)) this.#waiting.answer(call.id, body);
  }

  #onRefusal(call: Call, attempt: number, from: NodeId, refusal: Refusal): void {
    if (!refusal.mayCommit) call.doubts--;
    if (!this.#calls.has(call.id) || attempt < call.attempts) return;
    // A busy node's refusal says nothing of an earlier attempt, whose result may still come.
    const isFinal = !refusal.elsewhere && !(mayCommit(call) && refusal.code.endsWith("_BUSY"));
    const isStuck =
      refusal.code.endsWith("_DIVERGED") && this.#voters().every((id) => call.diverged?.has(id));
    // A feed waits through any outage.
    if (isFinal || (isStuck && call.request.kind !== Kind.POLL)) {
      this.#calls.delete(call.id);
      const error = new MemberRefusedError(from, refusal.code, refusal.message, mayCommit(call));
      return this.#waiting.refuse(call.id, Object.assign(error, { message: refusal.message }));
    }
    if (refusal.elsewhere) this.#leave(from);
    if (refusal.elsewhere && !isStuck && call.attempts % this.#nodes().length > 0) return this.#attempt(call);
    call.to = undefined;
    call.dueAt = isStuck ? this.#host.clock.now() + silenceMs : 0;
  }

  #leave(node: NodeId): void {
    if (node !== this.#current) return;
    const nodes = this.#nodes();
    this.#current = nodes[(nodes.indexOf(node) + 1) % nodes.length];
    this.#servedAt = Number.NEGATIVE_INFINITY;
    this.#leader = null;
  }

  #checkLater(): void {
    const { clock } = this.#host;
    this.#cancelCheck ??= clock.wake(clock.now() + checkMs, () => {
      this.#cancelCheck = undefined;
      for (const call of this.#calls.values()) if (call.dueAt <= clock.now()) this.#check(call, clock.now());
      if (this.#calls.size > 0) this.#checkLater();
    });
  }

  /** A call keeps waiting at a node that completes others. A repeat would only add to that node's load. */
  #check(call: Call, now: number): void {
    if (call.to === this.#current && now - this.#servedAt < silenceMs) return;
    if (call.to !== undefined) call.silences++;
    if (call.to !== undefined && call.to === this.#current) {
      this.#leftAt.set(call.to, now);
      this.#leave(call.to);
    }
    this.#attempt(call);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#cancelCheck?.();
    for (const call of this.#calls.values()) this.#waiting.refuse(call.id, new StoppedError(mayCommit(call)));
    this.#calls.clear();
    this.#waiting.refuseAll(() => new StoppedError(true));
  }
}

function mayCommit({ request, doubts }: Call): boolean {
  return request.kind === Kind.COMMAND && doubts > 0;
}

/** Describes a call that has got no response. */
function refusalOfCall(error: unknown): Refusal {
  const { message, code, mayCommit = true } = error as { message: string; code: string; mayCommit?: boolean };
  if (error instanceof TooManyCallsError)
    return { code: new BusyError("").code, message, mayCommit: false, elsewhere: false };
  if (!(error instanceof RemoteError)) return { code, message, mayCommit, elsewhere: !isTooLarge(error) };
  const wasNotRun = error.remoteCode === "ERR_UNKNOWN_METHOD";
  return { code, message, mayCommit: !wasNotRun, elsewhere: error.remoteCode !== "ERR_TOO_LARGE" };
}
