import { allowingForLinks, type Host, Waiting } from "@coterie/node-kit";
import {
  type CallOptions,
  CallTimeoutError,
  type Method,
  type Rpc,
  TooManyCallsError,
  UnreachableError,
} from "@coterie/node-kit/rpc";
import type { Cancel, NodeId } from "@coterie/ports";
import { BusyError } from "../errors.ts";
import { heartbeatMs, silenceMs } from "./channels.ts";
import { nextNumber, useNumber } from "./duplicates.ts";

/** The limits of the waiting commands. They are the defaults of a member. */
const pendingMax = 65_536;
const pendingBytesMax = 67_108_864;
/** How often the first waiting call tries again. */
const retryMs = 4;
/** A queue ends after this many tries on a silent link. One try proves nothing, because a burst may have blocked this process. */
const silentTriesMax = heartbeatMs / retryMs;

/** How a call waits for room. */
export interface Place {
  /** Whether the call stays behind the earlier calls that keep their order. Other calls go first. */
  readonly keepsOrder?: boolean | undefined;
  /** Whether the call may use twice the limits. */
  readonly hasReserve?: boolean | undefined;
  /** The size of a command. Calls without it are never refused, because this node needs its own reads to make progress. */
  readonly bytes?: number | undefined;
}

/** The calls that wait for one member. Each function tries to send its call. */
interface Queue {
  readonly first: Map<number, () => Attempt>;
  readonly ordered: Map<number, () => Attempt>;
  silentTries: number;
  cancelTimer: Cancel | undefined;
}

interface Attempt {
  readonly response: Promise<unknown>;
  /** If this is false, `response` is already rejected. */
  readonly isTaken: boolean;
}

/** Calls members. A call waits here while the outbox of its member is full, or while the rpc has too many pending calls. */
export class QueuedCalls {
  /** The start that each member has last reported. */
  readonly starts: Map<NodeId, number> = new Map();
  readonly #host: Host;
  readonly #rpc: Rpc;
  readonly #queues: Map<NodeId, Queue> = new Map();
  readonly #waiting: Waiting<unknown>;
  #last = 0;

  constructor(host: Host, rpc: Rpc) {
    this.#host = host;
    this.#rpc = rpc;
    this.#waiting = new Waiting(host.clock, true);
  }

  /** Like `Rpc.call`. Also rejects with `BusyError`, and with a `CallTimeoutError` without `mayCommit` if the wait is ended. */
  call<Request, Response>(
    to: NodeId,
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions,
    place: Place = {},
  ): Promise<Response> {
    const isBehind = place.keepsOrder && this.isFull(to);
    const attempt = isBehind
      ? undefined
      : this.#attempt(to, method, request, options, place.bytes !== undefined);
    const response = attempt?.isTaken
      ? attempt.response
      : this.#wait(to, method, request, options, place, attempt);
    return response as Promise<Response>;
  }

  /** The next call must not be sent if this one was refused, and a rejection would arrive too late for that. */
  #attempt<Request>(
    to: NodeId,
    method: Method<Request, unknown>,
    request: Request,
    options: CallOptions,
    isCommand: boolean,
  ): Attempt {
    const pending = this.#rpc.metrics().calls;
    const numbered = isCommand ? { ...request, number: nextNumber(this.#rpc, this.starts.get(to)) } : request;
    const response = this.#rpc.call(to, method, numbered, options);
    const isTaken = this.#rpc.metrics().calls !== pending;
    if (isCommand && isTaken) useNumber(this.#rpc);
    return { response, isTaken };
  }

  async #wait<Request>(
    to: NodeId,
    method: Method<Request, unknown>,
    request: Request,
    options: CallOptions,
    { keepsOrder, hasReserve, bytes }: Place,
    refused: Attempt | undefined,
  ): Promise<unknown> {
    const [{ clock }, waiting, id] = [this.#host, this.#waiting, ++this.#last];
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
    const began = clock.now();
    if (refused) this.#endUnlessFull(to, id, refused);
    const factor = hasReserve ? 2 : 1;
    if (bytes !== undefined && waiting.size >= factor * pendingMax)
      throw new BusyError(`${waiting.size} commands wait to be sent.`);
    if (bytes !== undefined && waiting.bytes + bytes > factor * pendingBytesMax)
      throw new BusyError(`${waiting.bytes} bytes wait to be sent.`);
    const queue = this.#queueOf(to);
    const calls = keepsOrder ? queue.ordered : queue.first;
    let isSent = false;
    calls.set(id, () => {
      const left =
        options.timeoutMs === undefined
          ? options
          : { ...options, timeoutMs: began + timeoutMs - clock.now() };
      const attempt = this.#attempt(to, method, request, left, bytes !== undefined);
      isSent = attempt.isTaken;
      return attempt;
    });
    const unsent = (): Error => new CallTimeoutError(to, method.name, clock.now() - began, false);
    const remove = (): void => this.#remove(to, id);
    const timedOut = (): Error => {
      remove();
      return unsent();
    };
    try {
      return await waiting.wait(id, { signal }, timeoutMs, { timedOut, aborted: remove }, bytes);
    } catch (error) {
      throw !isSent && signal?.aborted ? unsent() : error;
    }
  }

  #queueOf(to: NodeId): Queue {
    let queue = this.#queues.get(to);
    if (queue === undefined) {
      queue = { first: new Map(), ordered: new Map(), silentTries: 0, cancelTimer: undefined };
      this.#queues.set(to, queue);
      this.#retryLater(to, queue);
    }
    return queue;
  }

  #retryLater(to: NodeId, queue: Queue): void {
    const { clock } = this.#host;
    queue.cancelTimer = clock.wake(clock.now() + retryMs, () => {
      this.#retryLater(to, queue);
      this.#advance(to, queue);
    });
  }

  #advance(to: NodeId, queue: Queue): void {
    queue.silentTries = this.isSendingTo(to) ? 0 : queue.silentTries + 1;
    for (const calls of [queue.first, queue.ordered])
      for (const [id, send] of calls) {
        const attempt = send();
        if (!attempt.isTaken) {
          this.#endUnlessFull(to, id, attempt);
          return;
        }
        this.#remove(to, id);
        this.#waiting.answer(id, attempt.response);
      }
  }

  /** Passes the error of a refused call on, unless the call only lacks room. */
  #endUnlessFull(to: NodeId, id: number, { response }: Attempt): void {
    response.catch((error: Error) => {
      if (error instanceof TooManyCallsError) return;
      const { queuedBytes = 0 } = this.#host.transport.link?.(to) ?? {};
      const isFull = error instanceof UnreachableError && !isTooLarge(error) && queuedBytes > 0;
      if (isFull && (this.#queues.get(to)?.silentTries ?? 0) < silentTriesMax) return;
      this.#remove(to, id);
      this.#waiting.refuse(id, error);
    });
  }

  #remove(to: NodeId, id: number): void {
    const queue = this.#queues.get(to);
    if (queue === undefined) return;
    if (!queue.first.delete(id)) queue.ordered.delete(id);
    if (queue.first.size + queue.ordered.size > 0) return;
    queue.cancelTimer?.();
    this.#queues.delete(to);
  }

  /** Whether calls wait for this member. */
  isFull(to: NodeId): boolean {
    return this.#queues.has(to);
  }

  /** Whether the link to a member has at least `bytesMin` to carry, and is not silent. */
  isSendingTo(to: NodeId, bytesMin: number = 1): boolean {
    const { transport } = this.#host;
    const link = transport.link?.(to);
    if (link === undefined || link.queuedBytes < bytesMin) return false;
    return link.silentMs < allowingForLinks(transport, [to], silenceMs, 2);
  }

  /** Ends the calls that wait for a member, so that they can go to another. */
  withdraw(to: NodeId): void {
    const queue = this.#queues.get(to);
    if (queue === undefined) return;
    const unsent = new CallTimeoutError(to, "a request", 0, false);
    for (const id of [...queue.first.keys(), ...queue.ordered.keys()]) {
      this.#remove(to, id);
      this.#waiting.refuse(id, unsent);
    }
  }
}

/** Whether the transport has refused a request for its size. That says nothing about the member. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof UnreachableError && error.message.includes("the request is too large");
}
