import type { Cancel, Channel, Clock, NodeId } from "@coterie/ports";
import { withoutContext } from "#context";
import { MethodInUseError, UnencodableMessageError } from "../transport-errors.ts";
import { checkDecoded } from "../wire/checks.ts";
import { Answers } from "./answers.ts";
import { encoded } from "./encoded.ts";
import { type Envelope, envelope, kinds, nothing, type Outgoing, readBody } from "./envelope.ts";
import { failureOf } from "./failure.ts";
import { type Handler, type IncomingCall, type Method, methodId, type ServeOptions } from "./method.ts";
import { Once } from "./once.ts";

/** As many as one caller may have pending by default. */
const excusesMax = 65_536;

/** A longer response is stored as the handler's object, which often shares its memory with the application's state. */
const storedBytesMax = 4_096;

interface Served {
  readonly method: Method<unknown, unknown>;
  readonly handler: Handler<unknown, unknown>;
  readonly once: boolean;
  readonly reportsMayCommit: boolean;
}

/** The calls from one peer that are being served. */
interface Caller {
  readonly incarnation: number;
  /** The incarnation whose calls were aborted when this one appeared. */
  readonly replaced: number | undefined;
  /** Without `once`, a repeated call can run several times at once. */
  readonly calls: Map<number, Serving[]>;
}

/** What the calls of a server share. */
interface Shared {
  readonly clock: Clock;
  /** The calls whose signals wait for their deadlines. A handler may first use its signal after it has returned. */
  readonly timed: Set<Serving>;
  isClosed: boolean;
}

/** A call that is being served. Its signal is created only if the handler uses it. */
class Serving implements IncomingCall {
  readonly from: NodeId;
  readonly deadline: number;
  readonly trace: string | undefined;
  readonly #shared: Shared;
  #controller: AbortController | undefined;
  #cancelWake: Cancel | undefined;
  /** Whether the response is no longer needed. */
  aborted = false;

  constructor(from: NodeId, deadline: number, trace: string | undefined, shared: Shared) {
    this.from = from;
    this.deadline = deadline;
    this.trace = trace;
    this.#shared = shared;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      const { clock, timed, isClosed } = this.#shared;
      if (this.aborted || isClosed) this.#controller.abort();
      else if (this.deadline < Number.POSITIVE_INFINITY) {
        this.#cancelWake = clock.wake(this.deadline, () => this.abort());
        timed.add(this);
      }
    }
    return this.#controller.signal;
  }

  abort(): void {
    this.aborted = true;
    this.finish();
    if (this.#controller) withoutContext(() => this.#controller?.abort());
  }

  finish(): void {
    if (this.#cancelWake === undefined) return;
    this.#cancelWake();
    this.#shared.timed.delete(this);
  }
}

const isAwaited = ({ aborted }: Serving): boolean => !aborted;

/** The methods that this node serves, and the calls in progress. */
export class Server {
  readonly #channel: Channel<Envelope>;
  readonly #shared: Shared;
  readonly #max: number;
  readonly #methods = new Map<number, Served>();
  readonly #callers = new Map<NodeId, Caller>();
  readonly #once: Once;
  readonly #answers: Answers;
  /** Failures for lack of room. Only a probe gets them, because a caller that repeats its call sends none, and can still succeed. */
  readonly #excuses: Once = new Once(excusesMax);
  #serving = 0;
  /** The call whose handler has not returned yet. That handler may close the server. */
  #starting: Envelope | undefined;
  #startingFrom: NodeId = "";

  constructor(channel: Channel<Envelope>, clock: Clock, max: number, answersMax: number) {
    this.#once = new Once(answersMax);
    this.#answers = new Answers(channel, clock, (from, request, reason) =>
      this.#fail(from, request, "ERR_TOO_LARGE", `it was executed, but its answer is ${reason}`),
    );
    this.#channel = channel;
    this.#shared = { clock, timed: new Set(), isClosed: false };
    this.#max = max;
  }

  get size(): number {
    return this.#serving + this.#answers.size;
  }

  serve<Request, Response>(
    method: Method<Request, Response>,
    handler: Handler<Request, Response>,
    { once = false, reportsMayCommit = false }: ServeOptions = {},
  ): Disposable {
    const id = methodId(method.name);
    const holder = this.#methods.get(id);
    if (holder !== undefined) throw new MethodInUseError(method.name, holder.method.name);
    const served = { method, handler, once, reportsMayCommit } as unknown as Served;
    this.#methods.set(id, served);
    return {
      [Symbol.dispose]: () => {
        if (this.#methods.get(id) === served) this.#methods.delete(id);
      },
    };
  }

  request(from: NodeId, request: Envelope): void {
    if (this.#answers.has(from, request)) return;
    const served = this.#methods.get(request.method);
    if (served === undefined) {
      // The call may have begun while its method was still served.
      const known = this.#once.get(from, request);
      if (known === undefined)
        this.#refuse(from, request, "ERR_UNKNOWN_METHOD", "no such method is served here");
      else if (typeof known === "object") this.#send(from, request, known);
      return;
    }
    if (this.#answers.isFull(from)) {
      this.#excuse(from, request, "ERR_OVERLOADED", "too many answers wait for this caller");
      return;
    }
    if (served.once) {
      const answer = this.#once.begin(from, request);
      if (answer !== "new") {
        if (typeof answer === "object") this.#send(from, request, answer);
        return;
      }
    }
    let message: unknown;
    try {
      message = checkDecoded(readBody(request, served.method.request));
    } catch (error) {
      this.#fail(from, request, "ERR_BAD_REQUEST", failureOf(error).message);
      return;
    }
    if (this.#serving >= this.#max) {
      this.#refuse(from, request, "ERR_OVERLOADED", `${this.#max} calls are already being answered`);
      return;
    }
    const { timeoutMs, trace } = request;
    const deadline = timeoutMs === 0 ? Number.POSITIVE_INFINITY : this.#shared.clock.now() + timeoutMs;
    const serving = new Serving(from, deadline, trace === "" ? undefined : trace, this.#shared);
    let result: unknown;
    this.#starting = request;
    this.#startingFrom = from;
    try {
      result = withoutContext(() => served.handler(message, serving));
    } catch (error) {
      serving.finish();
      this.#failWith(from, request, served, error);
      return;
    } finally {
      this.#starting = undefined;
    }
    // A promise of another realm is no instance of `Promise`. Under Jest, Node's own modules return such promises.
    if (typeof (result as Partial<Promise<unknown>> | undefined)?.then === "function")
      this.#wait(from, request, served, serving, Promise.resolve(result));
    else {
      serving.finish();
      this.#respond(from, request, served, result);
    }
  }

  cancel(from: NodeId, call: Envelope): void {
    this.#answers.delete(from, call);
    for (const serving of this.#running(from, call) ?? []) serving.abort();
  }

  probe(from: NodeId, call: Envelope): void {
    if (this.#answers.has(from, call) || this.#running(from, call)) return;
    const excuse = this.#excuses.get(from, call);
    if (typeof excuse === "object") this.#answers.send(from, call, excuse);
    else this.#channel.send(from, envelope(kinds.unknown, call.incarnation, call.id));
  }

  close(): void {
    this.#shared.isClosed = true;
    this.#methods.clear();
    this.#answers.close();
    const starting = this.#starting;
    if (starting) this.#abandon(this.#startingFrom, starting.incarnation, starting.id);
    for (const [from, { incarnation, calls }] of this.#callers)
      for (const [id, runs] of calls) {
        if (runs.some(isAwaited)) this.#abandon(from, incarnation, id);
        for (const serving of runs) serving.abort();
      }
    for (const serving of this.#shared.timed) serving.abort();
    this.#callers.clear();
  }

  /** A full outbox still has a little room for urgent messages. */
  #abandon(from: NodeId, incarnation: number, id: number): void {
    const abandoned = envelope(kinds.abandoned, incarnation, id);
    if (!this.#channel.send(from, abandoned)) this.#channel.send(from, abandoned, { urgent: true });
  }

  #running(from: NodeId, { incarnation, id }: Envelope): Serving[] | undefined {
    const caller = this.#callers.get(from);
    return caller?.incarnation === incarnation ? caller.calls.get(id) : undefined;
  }

  #wait(from: NodeId, request: Envelope, served: Served, serving: Serving, result: Promise<unknown>): void {
    const caller = this.#shared.isClosed ? undefined : this.#caller(from, request.incarnation);
    if (caller === undefined) {
      // The handler has closed the server, or the call is from an earlier incarnation of the caller.
      serving.abort();
      const end = (): void => this.#once.keep(from, request, "unanswered");
      result.then(end, end);
      return;
    }
    const { calls } = caller;
    const runs = calls.get(request.id) ?? [serving];
    if (runs[0] === serving) calls.set(request.id, runs);
    else runs.push(serving);
    this.#serving++;
    const finish = (): boolean => {
      this.#serving--;
      if (runs.length === 1) calls.delete(request.id);
      else runs.splice(runs.indexOf(serving), 1);
      if (calls.size === 0 && this.#callers.get(from) === caller) this.#callers.delete(from);
      serving.finish();
      if (serving.aborted && served.once) this.#once.keep(from, request, "unanswered");
      return !serving.aborted;
    };
    result.then(
      (response) => void (finish() && this.#respond(from, request, served, response)),
      (error: unknown) => void (finish() && this.#failWith(from, request, served, error)),
    );
  }

  /**
   * Aborts calls from the caller's earlier incarnation. Returns undefined if this call itself is from that incarnation. The
   * numbers have no order, because they come from a wall clock and wrap around.
   */
  #caller(from: NodeId, incarnation: number): Caller | undefined {
    const known = this.#callers.get(from);
    if (known?.incarnation === incarnation) return known;
    if (known !== undefined) {
      if (incarnation === known.replaced) return undefined;
      for (const serving of [...known.calls.values()].flat()) serving.abort();
    }
    const caller: Caller = { incarnation, replaced: known?.incarnation, calls: new Map() };
    this.#callers.set(from, caller);
    return caller;
  }

  #respond(from: NodeId, request: Envelope, { method, once }: Served, response: unknown): void {
    try {
      const body = { codec: method.response, message: response };
      const answer = envelope(kinds.response, request.incarnation, request.id, { body });
      this.#send(from, request, once ? this.#store(from, request, answer) : answer);
    } catch (error) {
      if (response === undefined && error instanceof UnencodableMessageError) {
        const answer = envelope(kinds.response, request.incarnation, request.id, { code: nothing });
        if (once) this.#once.keep(from, request, answer);
        this.#send(from, request, answer);
      } else
        this.#fail(
          from,
          request,
          "ERR_INTERNAL",
          `its answer cannot be encoded: ${failureOf(error).message}`,
        );
    }
  }

  /** Stores the response to a call with `once`, and returns it encoded. */
  #store(from: NodeId, request: Envelope, answer: Envelope): Envelope {
    const body = encoded(answer.body as Outgoing);
    const copy = { ...answer, body };
    this.#once.keep(from, request, body.bytes.length <= storedBytesMax ? copy : answer);
    return copy;
  }

  #send(from: NodeId, request: Envelope, answer: Envelope): void {
    if (this.#shared.isClosed || this.#answers.send(from, request, answer)) return;
    const message =
      "it may have been executed, but too many answers wait. Make fewer calls at once, or raise outboxBytesMax";
    this.#excuse(from, request, "ERR_TOO_LARGE", message);
  }

  #excuse(from: NodeId, request: Envelope, code: string, message: string): void {
    this.#excuses.begin(from, request);
    this.#excuses.keep(
      from,
      request,
      envelope(kinds.failure, request.incarnation, request.id, { code, message }),
    );
  }

  /** A refusal says that the call was not executed, so the repeat of a running call gets none. */
  #refuse(from: NodeId, request: Envelope, code: string, message: string): void {
    if (!this.#running(from, request)?.some(isAwaited)) this.#fail(from, request, code, message);
  }

  #failWith(from: NodeId, request: Envelope, { reportsMayCommit }: Served, error: unknown): void {
    const { code, message } = failureOf(error);
    const mayCommit = reportsMayCommit ? (error as { mayCommit?: unknown } | null)?.mayCommit : undefined;
    this.#fail(from, request, code, message, typeof mayCommit === "boolean" ? mayCommit : undefined);
  }

  #fail(from: NodeId, request: Envelope, code: string, message: string, mayCommit?: boolean): void {
    const answer = envelope(kinds.failure, request.incarnation, request.id, { code, message, mayCommit });
    this.#once.keep(from, request, answer);
    this.#send(from, request, answer);
  }
}
