import { type ChangeOptions, Checks, type ConsensusErrors } from "@coterie/log-engine";
import { urgent } from "@coterie/log-engine/internal";
import { errorText, type Random, Waiting } from "@coterie/node-kit";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import type { MessageBody } from "../../consensus-protocol.ts";
import type { LeaderMessage } from "../../core/replication-state.ts";
import type { AdmissionAnswer, AdmissionRequest, ReadRequest, ReadResponse } from "../../gen/leader.ts";
import { Admission } from "./admission.ts";
import type { MembershipParts } from "./member-changes.ts";
import { Removal } from "./removal.ts";

// The caller of `addVoter` or `removeVoter` repeats its request to the current leader until the change is committed. Requests and
// answers travel in the messages of reads, which every protocol has. The core never sees them.

type Kind = "addVoter" | "removeVoter";

type Refusal = ConstructorParameters<ConsensusErrors["MembersChangeError"]>[0];

interface Call {
  readonly kind: Kind;
  readonly request: AdmissionRequest;
  /** Without a timeout from the caller, each sign of progress moves the deadline. */
  readonly isPatient: boolean;
  readonly timeoutMs: number;
  deadline: number;
  /** The latest answer, and the term of its leader. */
  last?: AdmissionAnswer & { readonly term: number };
  cancel?: Cancel;
}

/** A leader serves this many calls at once. Further calls wait. */
const servedMax = 1_024;
/** A leader drops its side of a call after this many election timeouts without a request. */
const servedTimeouts = 3;

/** Carries the calls of `addVoter` and `removeVoter` from any member to the leader. */
export class VoterCalls {
  readonly #parts: MembershipParts;
  readonly #waiting: Waiting<void>;
  readonly #calls: Map<number, Call> = new Map();
  readonly #served: Map<string, { readonly change: Admission | Removal; readonly cancel: Cancel }> =
    new Map();
  #send: (to: NodeId, body: MessageBody) => void = () => {};
  #next: number;
  #isStopped = false;

  constructor(parts: MembershipParts, random: Random) {
    this.#parts = parts;
    this.#waiting = new Waiting(parts.clock);
    // An answer to an earlier process must not end a call.
    this.#next = random.uint32();
  }

  /** Returns the channel, which now also carries requests and answers. */
  overhear<Body extends MessageBody>(channel: Channel<LeaderMessage<Body>>): Channel<LeaderMessage<Body>> {
    this.#send = (to, body) =>
      channel.send(to, { term: this.#parts.core.inspection.term, body: body as Body }, urgent);
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) =>
      receive((from, message) => {
        const { body, term } = message;
        const request = body?.$case === "readRequest" ? (body.value as ReadRequest) : undefined;
        const response = body?.$case === "readResponse" ? (body.value as ReadResponse) : undefined;
        if (request?.admission) this.#onRequest("addVoter", from, term, request.admission);
        else if (request?.removal)
          this.#onRequest("removeVoter", from, term, { ...request.removal, address: "", wasMember: false });
        else if (response?.admission) this.#onAnswer(from, term, response.admission);
        else receiver(from, message);
      });
    return channel;
  }

  /** A removal has no `address`. */
  async call(kind: Kind, id: NodeId, address: string, wait: ChangeOptions): Promise<void> {
    const { errors, clock, core, connect } = this.#parts;
    const checks = new Checks(errors);
    checks.name("A member's id", id);
    if (typeof address !== "string")
      throw new errors.OptionError("The address must be a string. Call addVoter(id, address, options).");
    checks.wait(wait);
    wait.signal?.throwIfAborted();
    if (address !== "" && id !== core.inspection.id) connect(id, address);
    const { timeoutMs = this.#parts.timeoutMs, force = false } = wait;
    const number = this.#next++;
    const call: Call = {
      kind,
      request: { call: number, id, address, force, membersIndex: 0, wasMember: false },
      isPatient: wait.timeoutMs === undefined,
      timeoutMs,
      deadline: clock.now() + timeoutMs,
    };
    this.#calls.set(number, call);
    const timedOut = (): Error => this.#timedOut(call);
    const ended = this.#waiting.wait(number, wait, Number.POSITIVE_INFINITY, { timedOut });
    try {
      this.#ask(call);
      await ended;
    } finally {
      call.cancel?.();
      this.#calls.delete(number);
    }
  }

  #ask(call: Call): void {
    const { clock, core, heartbeatIntervalMs, touch } = this.#parts;
    const { id: self, leader, term, members } = core.inspection;
    const { kind, request, last } = call;
    const now = clock.now();
    const isLeaving = kind === "removeVoter" && request.id === self;
    // The caller's own `status()` should show the change. But a removed node gets no further entries.
    if (last?.isDone && (isLeaving || members.index >= last.membersIndex || now >= call.deadline))
      return this.#waiting.answer(request.call, undefined);
    if (now >= call.deadline) return this.#waiting.refuse(request.call, this.#timedOut(call));
    call.cancel = clock.wake(Math.min(call.deadline, now + heartbeatIntervalMs), () => this.#ask(call));
    if (last?.isDone) return;
    // A quiet member would not notice that its leader no longer leads.
    if (core.inspection.isQuiet) {
      core.probe([], now);
      touch();
    }
    const asked = { ...request, membersIndex: last?.membersIndex ?? members.index };
    if (leader === self) return this.#onRequest(kind, self, term, asked);
    const field = kind === "addVoter" ? "admission" : "removal";
    const value: ReadRequest = { ticket: 0, [field]: asked };
    // A removed node does not learn of the next leader, so it asks all voters.
    for (const to of new Set([leader ?? self, ...(isLeaving ? members.voters : [])]))
      if (to !== self) this.#send(to, { $case: "readRequest", value });
  }

  #timedOut({ kind, request, last, timeoutMs, isPatient }: Call): Error {
    const { id, leader, term, members } = this.#parts.core.inspection;
    const what = `${kind}("${request.id}") in group "${this.#parts.group}"`;
    const error = new this.#parts.errors.TimeoutError(what, timeoutMs, leader, true);
    let reason = "No leader answers: is a majority of the voters up?";
    if (leader !== null && last?.term === term && last.text) reason = last.text;
    else if (!members.all.includes(id)) reason = `${id} is not a member, so make the call on a member.`;
    const ending = isPatient ? "has made no progress for" : "has not finished within";
    error.message = `${what} ${ending} ${Math.round(timeoutMs)} ms. ${reason} It is safe to repeat the call.`;
    return error;
  }

  #onAnswer(from: NodeId, term: number, answer: AdmissionAnswer): void {
    const { errors, core, clock } = this.#parts;
    const call = this.#calls.get(answer.call);
    if (call === undefined || call.last?.isDone) return;
    // A quorum has confirmed the leader that reports a removal, even if this node does not know that leader.
    const isConfirmed = call.kind === "removeVoter" && answer.isDone;
    if (!isConfirmed && (from !== core.inspection.leader || term !== core.inspection.term)) return;
    const { request, last } = call;
    const { refusal, text, advances, membersIndex } = answer;
    if (refusal !== undefined) {
      const error =
        refusal === "address"
          ? new errors.OptionError(`The leader ${from} cannot use the address of ${request.id}. ${text}`)
          : new errors.MembersChangeError(refusal as Refusal, request.id, text);
      return this.#waiting.refuse(request.call, error);
    }
    const hasAdvanced = last === undefined || advances > last.advances || membersIndex > last.membersIndex;
    if (call.isPatient && hasAdvanced) call.deadline = clock.now() + call.timeoutMs;
    request.wasMember ||= answer.isMember;
    call.last = { ...answer, term };
    if (!answer.isDone) return;
    call.cancel?.();
    this.#ask(call);
  }

  #onRequest(kind: Kind, from: NodeId, term: number, request: AdmissionRequest): void {
    const { id: self, role, term: ownTerm, members } = this.#parts.core.inspection;
    // A node that is no longer a member may only ask about its own removal, which changes nothing.
    const mayAsk = members.all.includes(from)
      ? term === ownTerm
      : kind === "removeVoter" && request.id === from;
    if (this.#isStopped || role !== "leader" || !mayAsk) return;
    const admission = this.#serve(kind, from, ownTerm, request);
    if (admission === undefined) return;
    if (from === self) this.#onAnswer(self, term, admission);
    else this.#send(from, { $case: "readResponse", value: { ticket: 0, index: 0, admission } });
  }

  #serve(kind: Kind, from: NodeId, term: number, request: AdmissionRequest): AdmissionAnswer | undefined {
    const { clock, timeoutFor } = this.#parts;
    const { call, id } = request;
    const key = JSON.stringify([kind, term, from, call, id]);
    const served = this.#served.get(key);
    if (served === undefined && this.#served.size >= servedMax) return undefined;
    served?.cancel();
    let change = served?.change;
    try {
      change ??= kind === "addVoter" ? new Admission(this.#parts, request) : new Removal(this.#parts);
    } catch (error) {
      const text = errorText(error);
      return { call, membersIndex: 0, advances: 0, isMember: false, refusal: "address", text };
    }
    const dropAt = clock.now() + servedTimeouts * timeoutFor(from);
    this.#served.set(key, { change, cancel: clock.wake(dropAt, () => this.#served.delete(key)) });
    return change.step(request);
  }

  refuseAll(error: () => Error): void {
    this.#isStopped = true;
    this.#waiting.refuseAll(error);
    for (const { cancel } of this.#served.values()) cancel();
    this.#served.clear();
  }
}
