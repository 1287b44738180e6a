import type { Cancel, Channel, Clock, Codec, NodeId, QueuedMessage, Wait } from "@coterie/ports";
import type { LateAnswers } from "../network/late-answers.ts";
import { sendWhenRoom } from "../network/outbox-room.ts";
import { onAbort } from "../time/on-abort.ts";
import {
  CallTimeoutError,
  RemoteError,
  TooManyCallsError,
  TransportClosedError,
  UnreachableError,
} from "../transport-errors.ts";
import { checkDecoded } from "../wire/checks.ts";
import { CallTable } from "./call-table.ts";
import { encoded } from "./encoded.ts";
import {
  type Envelope,
  envelope,
  envelopeCodec,
  kinds,
  lowerTimeout,
  nothing,
  type Outgoing,
  readBody,
} from "./envelope.ts";
import { type Method, methodId } from "./method.ts";
import { Sending } from "./sending.ts";

/** The minimum interval between deadline checks. */
const sweepMs = 4;

/** The response time is measured for one call in this many. */
const sampling = 16;

/** The default timeout of a call with `silenceMs`. */
const progressingMsMax = 600_000;

/** Once a silence was excused, it is checked again after this share of `silenceMs`. */
const recheckShare = 1 / 8;

/**
 * A call that is not repeated asks after this time whether its server still runs it, and then at doubling intervals. These are
 * the probes of Birrell and Nelson's RPC.
 */
const firstProbeMs = 1_000;

/** Probes are due at multiples of this time, so that one sweep sends many. An overtaken response gets as long to arrive. */
const probeStepMs = 250;

export interface CallOptions extends Wait {
  /** The W3C trace context (`traceparent`) for the handler. */
  readonly trace?: string;
  /**
   * Repeats the call whenever this time passes without a response, until the deadline, in case a message was lost. The call may
   * then be executed more than once, unless the method is served with `once`. The call is not repeated while a slow link
   * still carries it or its response. Each repeat carries the request as it was at the call. Default: never.
   */
  readonly retryMs?: number;
  /**
   * Gives up after this time without a response, unless a slow link still carries the call or its response. `timeoutMs` then
   * defaults to ten minutes. If it is `Infinity`, the handler's deadline follows from `silenceMs`. Default: only
   * `timeoutMs` counts.
   */
  readonly silenceMs?: number;
}

/** A repeated check whether a call's response is overdue. */
interface Check {
  readonly everyMs: number;
  at: number;
  /** When the awaited request was sent. */
  sentAt: number;
}

/** Gives a request that has waited in an outbox its remaining time. */
class TimedSending extends Sending {
  readonly #clock: Clock;
  readonly #deadline: number;
  readonly #waitMs: number;
  /** Whether the last message is still in the outbox. */
  isWaiting = false;
  /** Whether the request has left, and probes have taken its place. */
  isProbing = false;

  constructor(clock: Clock, deadline: number, waitMs: number) {
    super();
    this.#clock = clock;
    this.#deadline = deadline;
    this.#waitMs = waitMs;
  }

  override queued(message: QueuedMessage): void {
    super.queued(message);
    this.isWaiting = true;
  }

  leaving(codec: Codec<unknown>, bytes: Uint8Array, at: number): void {
    this.isWaiting = false;
    if (this.isProbing) return;
    const leftMs = this.#deadline - this.#clock.now();
    // A wrapper of the channel may have put the envelope into a message of its own.
    if (this.#waitMs - leftMs >= 1 && codec === envelopeCodec) lowerTimeout(bytes, at, onTheWire(leftMs));
  }
}

/** A pending call. The same object is the request's envelope, which saves an allocation for each call. */
interface Call extends Envelope {
  timeoutMs: number;
  body: Outgoing;
  readonly sending: TimedSending;
  readonly to: NodeId;
  readonly called: Method<unknown, unknown>;
  /** The caller's timeout. It is rounded to milliseconds on the wire. */
  readonly waitMs: number;
  readonly deadline: number;
  readonly resolve: (response: unknown) => void;
  readonly reject: (reason: unknown) => void;
  readonly sentAt: number;
  retry: Check | undefined;
  silence: Check | undefined;
  /** Infinity for a call with a check, whose caller has a rule of its own for silence. */
  probeAt: number;
  probeMs: number;
  /** Whether the server has said that it does not run the call, which then ends at `probeAt`. */
  isLost: boolean;
  /** Whether the request was sent more than once. */
  isRepeated: boolean;
  unwatch: (() => void) | undefined;
}

/** When the call must next be checked. */
function dueAt({ deadline, probeAt, retry, silence }: Call): number {
  return Math.min(deadline, probeAt, retry?.at ?? deadline, silence?.at ?? deadline);
}

export class Calls {
  readonly #self: NodeId;
  readonly #channel: Channel<Envelope>;
  readonly #clock: Clock;
  readonly #late: LateAnswers;
  /** The number of pending calls with a check. Without any, responses need not be recorded. */
  #checked = 0;
  readonly #max: number;
  readonly #incarnation: number;
  readonly #timeoutMs: number;
  readonly #waiting = new CallTable<Call>();
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: Cancel | undefined;
  /** The smoothed response time, including the handler's work; 0 before the first response. */
  roundTripMs = 0;
  /** How many calls were made, and how many of them have returned a response. */
  made = 0;
  succeeded = 0;
  #cancelsWaiting = 0;
  #closed = false;

  constructor(
    self: NodeId,
    channel: Channel<Envelope>,
    clock: Clock,
    max: number,
    timeoutMs: number,
    late: LateAnswers,
    incarnation: number,
  ) {
    this.#late = late;
    this.#self = self;
    this.#channel = channel;
    this.#clock = clock;
    this.#max = max;
    this.#timeoutMs = timeoutMs;
    this.#incarnation = incarnation;
  }

  get size(): number {
    return this.#waiting.size;
  }

  call<Request, Response>(
    to: NodeId,
    method: Method<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response> {
    const signal = options?.signal;
    this.made++;
    if (this.#closed) return Promise.reject(new TransportClosedError(this.#self, false));
    if (signal?.aborted) return Promise.reject(signal.reason);
    if (this.#waiting.size >= this.#max) return Promise.reject(new TooManyCallsError(this.#max));
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const now = this.#clock.now();
    const waitMs = +(
      options?.timeoutMs ?? (options?.silenceMs === undefined ? this.#timeoutMs : progressingMsMax)
    );
    const call: Call = {
      kind: kinds.request,
      incarnation: this.#incarnation,
      id: this.#waiting.nextId(),
      method: methodId(method.name),
      timeoutMs: onTheWire(waitMs === Number.POSITIVE_INFINITY ? (options?.silenceMs ?? waitMs) : waitMs),
      trace: options?.trace ?? "",
      code: "",
      message: "",
      body: { codec: method.request, message: request },
      to,
      sending: new TimedSending(this.#clock, now + waitMs, waitMs),
      called: method as Method<unknown, unknown>,
      waitMs,
      deadline: now + waitMs,
      resolve,
      reject,
      sentAt: now,
      retry: checkAfter(options?.retryMs, now),
      silence: checkAfter(options?.silenceMs, now),
      probeAt: Number.POSITIVE_INFINITY,
      probeMs: firstProbeMs,
      isLost: false,
      isRepeated: false,
      unwatch: undefined,
    };
    try {
      // The caller may change its request before a repeat.
      if (call.retry) call.body = { ...encoded(call.body), message: request };
      if (call.sending.send(this.#channel, to, call)) this.#wait(call, signal);
      else reject(new UnreachableError(to, method.name, call.sending.excess));
    } catch (error) {
      // The codec threw an error.
      reject(error);
    }
    return promise as Promise<Response>;
  }

  /** Handles a response. Late, repeated and forged responses match no pending call and are ignored. */
  answer(from: NodeId, answer: Envelope): void {
    const { kind, incarnation, id } = answer;
    if (incarnation !== this.#incarnation) return;
    const call = this.#waiting.get(id);
    if (call === undefined || call.to !== from) return;
    this.#settle(call);
    if (call.retry || call.sending.isProbing) call.sending.withdraw();
    if (this.#checked > 0) this.#late.answered(from, call.sentAt, this.#clock.now());
    const { called, resolve, reject } = call;
    if (id % sampling === 0) this.#sample(call);
    if (kind === kinds.failure) {
      // Another copy of the request may take effect. Even `once` forgets a call when the server restarts.
      const mayCommit = answer.mayCommit === undefined ? undefined : answer.mayCommit || call.isRepeated;
      reject(new RemoteError(from, called.name, answer.code, answer.message, mayCommit));
      return;
    }
    try {
      resolve(answer.code === nothing ? undefined : checkDecoded(readBody(answer, called.response)));
      this.succeeded++;
    } catch (cause) {
      const error = new RemoteError(from, called.name, "ERR_BAD_RESPONSE", "its answer cannot be decoded");
      error.cause = cause;
      reject(error);
    }
  }

  /** The server has closed during the call. A call with a check goes on, because its caller has a rule of its own for silence. */
  abandoned(from: NodeId, { incarnation, id }: Envelope): void {
    const call = incarnation === this.#incarnation ? this.#waiting.get(id) : undefined;
    if (call?.to !== from || call.retry || call.silence) return;
    this.#settle(call);
    call.sending.withdraw();
    call.reject(unanswered(call, "has closed"));
  }

  /** Handles the answer to a probe. */
  unknown(from: NodeId, { incarnation, id }: Envelope): void {
    const call = incarnation === this.#incarnation ? this.#waiting.get(id) : undefined;
    if (call?.to !== from || call.isLost) return;
    call.isLost = true;
    call.probeAt = this.#clock.now() + probeStepMs;
    if (call.probeAt < this.#sweepAt) this.#armSweep(call.probeAt);
  }

  close(): void {
    this.#closed = true;
    this.#cancelSweep?.();
    for (const call of this.#waiting) call.reject(new TransportClosedError(this.#self, this.#giveUp(call)));
  }

  #wait(call: Call, signal: AbortSignal | undefined): void {
    this.#waiting.add(call);
    if (call.retry || call.silence) this.#checked++;
    else call.probeAt = nextProbe(call, call.sentAt);
    if (signal !== undefined) {
      const abort = (): void => {
        this.#giveUp(call);
        call.reject(signal.reason);
      };
      call.unwatch = onAbort(signal, abort);
    }
    if (dueAt(call) < this.#sweepAt) this.#armSweep(dueAt(call));
  }

  #settle(call: Call): void {
    this.#waiting.delete(call);
    if ((call.retry || call.silence) && --this.#checked === 0) this.#late.clear();
    call.unwatch?.();
  }

  /** Takes the call back, or cancels it at the server. Returns whether it may have been executed. */
  #giveUp(call: Call): boolean {
    this.#settle(call);
    if (this.#closed && "isCleanup" in call.called) return true;
    if (call.sending.withdraw()) return false;
    this.#cancel(call);
    return true;
  }

  /** A full outbox takes only an urgent cancel. That may overtake a request which has left in part, so a copy follows in order. */
  #cancel({ to, id }: Call): void {
    const channel = this.#channel;
    const cancel = envelope(kinds.cancel, this.#incarnation, id);
    if (channel.send(to, cancel)) return;
    if (channel.isTransferring?.(to) && this.#cancelsWaiting < this.#max) {
      this.#cancelsWaiting++;
      const done = (): void => void this.#cancelsWaiting--;
      sendWhenRoom(channel, to, cancel).then(done, done);
    }
    channel.send(to, cancel, { urgent: true });
  }

  /** Smooths the response time like TCP (RFC 6298). */
  #sample({ sentAt, waitMs }: Call): void {
    if (waitMs === Number.POSITIVE_INFINITY) return;
    const tripMs = this.#clock.now() - sentAt;
    this.roundTripMs = this.roundTripMs === 0 ? tripMs : this.roundTripMs * 0.875 + tripMs * 0.125;
  }

  #armSweep(at: number): void {
    this.#cancelSweep?.();
    this.#sweepAt = at;
    this.#cancelSweep = this.#clock.wake(at, () => this.#sweep());
  }

  #sweep(): void {
    const now = this.#clock.now();
    let next = Number.POSITIVE_INFINITY;
    // Nothing is sent during the checks, because the channel would then look busy.
    const expired: Call[] = [];
    const repeated: Call[] = [];
    const probed: Call[] = [];
    for (const call of this.#waiting) {
      if (call.deadline <= now || this.#isOverdue(call.to, call.silence, now, recheckShare))
        expired.push(call);
      else if (call.probeAt <= now) probed.push(call);
      else {
        if (this.#isOverdue(call.to, call.retry, now)) repeated.push(call);
        next = Math.min(next, dueAt(call));
      }
    }
    for (const call of expired) {
      const waitedMs = call.deadline <= now ? call.waitMs : Math.round(now - call.sentAt);
      call.reject(new CallTimeoutError(call.to, call.called.name, waitedMs, this.#giveUp(call)));
    }
    for (const call of repeated) {
      if (call.deadline < Number.POSITIVE_INFINITY) call.timeoutMs = onTheWire(call.deadline - now);
      call.sending.send(this.#channel, call.to, call);
      call.retry!.sentAt = now;
      call.isRepeated = true;
    }
    for (const call of probed) {
      if (call.isLost) {
        this.#giveUp(call);
        call.reject(unanswered(call, "has restarted, or a message was lost"));
        continue;
      }
      this.#probe(call, now);
      next = Math.min(next, dueAt(call));
    }
    this.#sweepAt = Number.POSITIVE_INFINITY;
    if (next < Number.POSITIVE_INFINITY) this.#armSweep(Math.max(next, now + sweepMs));
  }

  /** While the server is away, one message waits for it. The next probe follows soon after its return. */
  #probe(call: Call, now: number): void {
    const { sending, to, id } = call;
    call.probeMs = sending.isWaiting ? firstProbeMs : 2 * call.probeMs;
    call.probeAt = nextProbe(call, now);
    if (sending.isWaiting) return;
    sending.isProbing = true;
    sending.send(this.#channel, to, envelope(kinds.probe, this.#incarnation, id));
  }

  #isOverdue(to: NodeId, check: Check | undefined, now: number, share: number = 1): boolean {
    if (check === undefined || now < check.at) return false;
    check.at = now + share * check.everyMs;
    return !this.#late.mayArrive(to, check.sentAt, check.everyMs, now);
  }
}

function nextProbe({ probeMs }: Call, now: number): number {
  return Math.ceil((now + probeMs) / probeStepMs) * probeStepMs;
}

/** The error of a call that would otherwise wait for its timeout. */
function unanswered({ to, called, waitMs }: Call, reason: string): CallTimeoutError {
  const error = new CallTimeoutError(to, called.name, waitMs);
  error.message = `"${to}" will not answer ${called.name}, because it ${reason}. It may or may not have executed the call`;
  return error;
}

function checkAfter(everyMs: number | undefined, now: number): Check | undefined {
  return everyMs === undefined ? undefined : { everyMs, at: now + +everyMs, sentAt: now };
}

/** Rounds up to milliseconds. 0 means no timeout, and is also sent for timeouts that do not fit in 32 bits (49 days). */
function onTheWire(timeoutMs: number): number {
  return timeoutMs > 0xffff_ffff ? 0 : Math.max(1, Math.ceil(timeoutMs));
}
