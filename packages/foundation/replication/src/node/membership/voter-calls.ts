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
import { Replacement } from "./replacement.ts";
import { RequestedTransfer, type Transfer } from "./requested-transfer.ts";

// The calling member repeats its request to the current leader until the change is complete. Requests and
// answers travel in the messages of reads, which every protocol has. The core never sees them.

/** The field of `ReadRequest` that carries each kind of call. */
const fields = {
  addVoter: "admission",
  removeVoter: "removal",
  remove: "removal",
  replace: "replacement",
  transferLeadership: "transfer",
} as const;

type Kind = keyof typeof fields;
type Field = (typeof fields)[Kind];

/** The leader's side of a call. */
interface Change {
  step(request: AdmissionRequest): AdmissionAnswer;
}

type Refusal = ConstructorParameters<ConsensusErrors["MembersChangeError"]>[0];
type Failure = ConstructorParameters<ConsensusErrors["TransferFailedError"]>[1];

interface Call {
  readonly kind: Kind;
  readonly request: AdmissionRequest;
  /** Without a timeout from the caller, each sign of progress moves the deadline. */
  readonly isPatient: boolean;
  readonly timeoutMs: number;
  deadline: number;
  /** The latest answer, and the term of its leader. */
  last?: AdmissionAnswer & { readonly term: number };
  /** For a transfer: the leader that is to hand over. */
  formerLeader: NodeId | null;
  cancel?: Cancel;
}

/** The node that is no member after the call, if there is one. */
function leavingIn(field: Field, { id, leaving }: AdmissionRequest): NodeId | undefined {
  if (field === "removal") return id;
  return field === "replacement" && leaving !== id ? leaving : undefined;
}

/** A leader serves this many calls at once. Further calls wait. */
const servedMax = 1_024;
/** A leader drops its side of a call after this many election timeouts without a request. */
const servedTimeouts = 3;

/** Carries changes of the voters, and transfers of the leadership, from any member to the leader. */
export class VoterCalls {
  readonly #parts: MembershipParts;
  readonly #transfer: Transfer;
  readonly #waiting: Waiting<void>;
  readonly #calls: Map<number, Call> = new Map();
  readonly #served: Map<string, { readonly change: Change; readonly cancel: Cancel }> = new Map();
  #send: (to: NodeId, body: MessageBody) => void = () => {};
  #next: number;
  #isStopped = false;

  constructor(parts: MembershipParts, random: Random, transfer: Transfer) {
    this.#transfer = transfer;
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
        if (request?.admission) this.#onRequest("admission", from, term, request.admission);
        else if (request?.replacement) this.#onRequest("replacement", from, term, request.replacement);
        else if (request?.transfer) this.#onRequest("transfer", from, term, request.transfer);
        else if (request?.removal)
          this.#onRequest("removal", from, term, { ...request.removal, address: "", wasMember: false });
        else if (response?.admission) this.#onAnswer(from, term, response.admission);
        else receiver(from, message);
      });
    return channel;
  }

  /** Only an addition and a replacement have an `address`. For a transfer to any voter, `id` is empty. */
  async call(kind: Kind, id: NodeId, address: string, wait: ChangeOptions, leaving?: NodeId): Promise<void> {
    const { errors, clock, core, connect } = this.#parts;
    const checks = new Checks(errors);
    if (kind !== "transferLeadership" || id !== "") checks.name("A member's id", id);
    if (kind === "replace") checks.name("A member's id", leaving!);
    if (typeof address !== "string")
      throw new errors.OptionError(
        `The address must be a string. Call ${kind}(${leaving ? "leaving, joining" : "id"}, address, options).`,
      );
    checks.wait(wait);
    wait.signal?.throwIfAborted();
    if (address !== "" && id !== core.inspection.id) connect(id, address);
    const { timeoutMs = this.#parts.timeoutMs, force = false } = wait;
    const number = this.#next++;
    const call: Call = {
      kind,
      request: { call: number, id, address, force, membersIndex: 0, wasMember: false, leaving },
      formerLeader: core.inspection.leader,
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
    const field = fields[kind];
    const isLeaving = leavingIn(field, request) === self;
    if (field === "transfer" && this.#isTransferred(call))
      return this.#waiting.answer(request.call, undefined);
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
    if (leader === self) return this.#onRequest(field, self, term, asked);
    const value: ReadRequest = { ticket: 0, [field]: asked };
    // A removed node does not learn of the next leader, so it asks all voters.
    for (const to of new Set([leader ?? self, ...(isLeaving ? members.voters : [])]))
      if (to !== self) this.#send(to, { $case: "readRequest", value });
  }

  #isTransferred(call: Call): boolean {
    const { leader } = this.#parts.core.inspection;
    const { id: to } = call.request;
    if (leader === null) return false;
    if (to === "") call.formerLeader ??= leader;
    else if (leader !== to) call.formerLeader = leader;
    return leader !== call.formerLeader;
  }

  #timedOut({ kind, request, last, timeoutMs, isPatient }: Call): Error {
    const { id, leader, term, members } = this.#parts.core.inspection;
    const ids = [request.leaving, request.id].flatMap((one) => (one ? `"${one}"` : []));
    const what = `${kind}(${ids.join(", ")}) in group "${this.#parts.group}"`;
    const error = new this.#parts.errors.TimeoutError(what, timeoutMs, leader, true);
    let reason = "No leader answers: is a majority of the voters up?";
    if (leader !== null && last?.term === term && last.text) reason = last.text;
    else if (!members.all.includes(id)) reason = `${id} is not a member, so make the call on a member.`;
    const ending = isPatient ? "has made no progress for" : "has not finished within";
    error.message = `${what} ${ending} ${Math.round(timeoutMs)} ms. ${reason} It is safe to repeat the call.`;
    return error;
  }

  #onAnswer(from: NodeId, term: number, answer: AdmissionAnswer): void {
    const { core, clock } = this.#parts;
    const call = this.#calls.get(answer.call);
    if (call === undefined || call.last?.isDone) return;
    // A quorum has confirmed the leader that reports a removal, even if this node does not know that leader.
    const isConfirmed = answer.isDone && leavingIn(fields[call.kind], call.request) !== undefined;
    if (!isConfirmed && (from !== core.inspection.leader || term !== core.inspection.term)) return;
    const { request, last } = call;
    const { refusal, advances, membersIndex } = answer;
    if (refusal !== undefined)
      return this.#waiting.refuse(request.call, this.#refused(from, request, answer));
    const hasAdvanced = last === undefined || advances > last.advances || membersIndex > last.membersIndex;
    if (call.isPatient && hasAdvanced) call.deadline = clock.now() + call.timeoutMs;
    request.wasMember ||= answer.isMember;
    call.last = { ...answer, term };
    if (!answer.isDone) return;
    call.cancel?.();
    this.#ask(call);
  }

  #refused(leader: NodeId, { id, leaving = id }: AdmissionRequest, answer: AdmissionAnswer): Error {
    const { errors } = this.#parts;
    const { refusal, text, failure } = answer;
    if (refusal === "address")
      return new errors.OptionError(`The leader ${leader} cannot use the address of ${id}. ${text}`);
    // Only the leader's message names the successor that it has chosen.
    if (refusal === "transfer")
      return Object.assign(new errors.TransferFailedError(id, failure as Failure), { message: text });
    return new errors.MembersChangeError(refusal as Refusal, refusal === "no-voter" ? leaving : id, text);
  }

  #onRequest(field: Field, from: NodeId, term: number, request: AdmissionRequest): void {
    const { id: self, role, term: ownTerm, members } = this.#parts.core.inspection;
    // A node that is no longer a member may only ask about its own removal, which changes nothing.
    const isMember = members.all.includes(from);
    const mayAsk = isMember ? term === ownTerm : leavingIn(field, request) === from;
    if (this.#isStopped || role !== "leader" || !mayAsk) return;
    const admission = this.#serve(field, from, ownTerm, isMember ? request : { ...request, address: "" });
    if (admission === undefined) return;
    if (from === self) this.#onAnswer(self, term, admission);
    else this.#send(from, { $case: "readResponse", value: { ticket: 0, index: 0, admission } });
  }

  #serve(field: Field, from: NodeId, term: number, request: AdmissionRequest): AdmissionAnswer | undefined {
    const { clock, timeoutFor } = this.#parts;
    const { call, id } = request;
    const key = JSON.stringify([field, term, from, call, id]);
    const served = this.#served.get(key);
    if (served === undefined && this.#served.size >= servedMax) return undefined;
    served?.cancel();
    let change = served?.change;
    try {
      change ??= this.#begin(field, request);
    } catch (error) {
      const text = errorText(error);
      return { call, membersIndex: 0, advances: 0, isMember: false, refusal: "address", text };
    }
    const dropAt = clock.now() + servedTimeouts * timeoutFor(from);
    this.#served.set(key, { change, cancel: clock.wake(dropAt, () => this.#served.delete(key)) });
    return change.step(request);
  }

  #begin(field: Field, request: AdmissionRequest): Change {
    switch (field) {
      case "admission":
        return new Admission(this.#parts, request);
      case "removal":
        return new Removal(this.#parts);
      case "replacement":
        return new Replacement(this.#parts, request);
      case "transfer":
        return new RequestedTransfer(this.#transfer, request);
    }
  }

  refuseAll(error: () => Error): void {
    this.#isStopped = true;
    this.#waiting.refuseAll(error);
    for (const { cancel } of this.#served.values()) cancel();
    this.#served.clear();
  }
}
