import type { Cancel, Channel, Clock, NodeId, Wait } from "@coterie/ports";
import { CallTable } from "./call-table.ts";
import { type Envelope, envelope, kinds, readBody } from "./envelope.ts";
import {
  CallTimeoutError,
  RemoteError,
  TooManyCallsError,
  TransportClosedError,
  UnreachableError,
} from "./errors.ts";
import { type Method, methodId } from "./method.ts";

/** The minimum interval between deadline checks. */
const sweepMs = 4;

/** The response time is measured for one call in this many. */
const sampling = 16;

export interface CallOptions extends Wait {
  /** The W3C trace context (`traceparent`) for the handler. */
  readonly trace?: string;
  /**
   * Repeats the call whenever this time passes without a response, until the deadline, in case a message was lost. The call may
   * then be executed more than once, unless the method is served with `once`. Default: never.
   */
  readonly retryMs?: number;
}

/** A pending call. The same object is the request's envelope, which saves an allocation for each call. */
interface Call extends Envelope {
  readonly to: NodeId;
  readonly called: Method<unknown, unknown>;
  /** The caller's timeout. It is rounded to milliseconds on the wire. */
  readonly waitMs: number;
  readonly deadline: number;
  readonly resolve: (response: unknown) => void;
  readonly reject: (reason: unknown) => void;
  /** The retry interval and the time of the next retry. */
  retry: { readonly everyMs: number; at: number } | undefined;
  unwatch: (() => void) | undefined;
}

/** When the call must next be checked. */
function dueAt({ deadline, retry }: Call): number {
  return retry === undefined ? deadline : Math.min(deadline, retry.at);
}

export class Calls {
  readonly #self: NodeId;
  readonly #channel: Channel<Envelope>;
  readonly #clock: Clock;
  readonly #max: number;
  readonly #incarnation: number;
  readonly #timeoutMs: number;
  readonly #waiting = new CallTable<Call>();
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: Cancel | undefined;
  /** The smoothed response time, including the handler's work; 0 before the first response. */
  roundTripMs = 0;
  #closed = false;

  constructor(self: NodeId, channel: Channel<Envelope>, clock: Clock, max: number, timeoutMs: number) {
    this.#self = self;
    this.#channel = channel;
    this.#clock = clock;
    this.#max = max;
    this.#timeoutMs = timeoutMs;
    this.#incarnation = Math.floor(clock.wall()) >>> 0;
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
    if (this.#closed) return Promise.reject(new TransportClosedError(this.#self));
    if (signal?.aborted) return Promise.reject(signal.reason);
    if (this.#waiting.size >= this.#max) return Promise.reject(new TooManyCallsError(this.#max));
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const now = this.#clock.now();
    const waitMs = options?.timeoutMs ?? this.#timeoutMs;
    const call: Call = {
      kind: kinds.request,
      incarnation: this.#incarnation,
      id: this.#waiting.nextId(),
      method: methodId(method.name),
      timeoutMs: onTheWire(waitMs),
      trace: options?.trace ?? "",
      code: "",
      message: "",
      body: { codec: method.request, message: request },
      to,
      called: method as Method<unknown, unknown>,
      waitMs,
      deadline: now + waitMs,
      resolve,
      reject,
      retry: undefined,
      unwatch: undefined,
    };
    try {
      if (this.#channel.send(to, call)) this.#wait(call, now, signal, options?.retryMs);
      else reject(new UnreachableError(to, method.name));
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
    const { called, resolve, reject } = call;
    if (id % sampling === 0) this.#sample(call);
    if (kind === kinds.failure) {
      reject(new RemoteError(from, called.name, answer.code, answer.message));
      return;
    }
    try {
      resolve(readBody(answer, called.response));
    } catch (cause) {
      const error = new RemoteError(from, called.name, "ERR_BAD_RESPONSE", "its answer cannot be decoded");
      error.cause = cause;
      reject(error);
    }
  }

  close(): void {
    this.#closed = true;
    this.#cancelSweep?.();
    for (const call of this.#waiting) this.#giveUp(call, new TransportClosedError(this.#self));
  }

  #wait(call: Call, now: number, signal: AbortSignal | undefined, retryMs: number | undefined): void {
    this.#waiting.add(call);
    if (retryMs !== undefined) call.retry = { everyMs: retryMs, at: now + retryMs };
    if (signal !== undefined) {
      const abort = (): void => this.#giveUp(call, signal.reason);
      signal.addEventListener("abort", abort, { once: true });
      call.unwatch = () => signal.removeEventListener("abort", abort);
    }
    if (dueAt(call) < this.#sweepAt) this.#armSweep(dueAt(call));
  }

  #settle(call: Call): void {
    this.#waiting.delete(call);
    call.unwatch?.();
  }

  /** Rejects the call and cancels it at the server. */
  #giveUp(call: Call, reason: unknown): void {
    this.#settle(call);
    this.#channel.send(call.to, envelope(kinds.cancel, this.#incarnation, call.id));
    call.reject(reason);
  }

  /** Smooths the response time like TCP (RFC 6298). */
  #sample({ deadline, waitMs }: Call): void {
    if (waitMs === Number.POSITIVE_INFINITY) return;
    const tripMs = this.#clock.now() - (deadline - waitMs);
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
    for (const call of this.#waiting) {
      if (call.deadline <= now) {
        this.#giveUp(call, new CallTimeoutError(call.to, call.called.name, call.waitMs));
        continue;
      }
      const { retry } = call;
      if (retry !== undefined && retry.at <= now) {
        this.#channel.send(call.to, call);
        retry.at = now + retry.everyMs;
      }
      next = Math.min(next, dueAt(call));
    }
    this.#sweepAt = Number.POSITIVE_INFINITY;
    if (next < Number.POSITIVE_INFINITY) this.#armSweep(Math.max(next, now + sweepMs));
  }
}

/** Rounds up to milliseconds. 0 means no timeout, and is also sent for timeouts that do not fit in 32 bits (49 days). */
function onTheWire(timeoutMs: number): number {
  return timeoutMs > 0xffff_ffff ? 0 : Math.max(1, Math.ceil(timeoutMs));
}
