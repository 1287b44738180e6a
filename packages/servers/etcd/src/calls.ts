import type { BinaryReader } from "@bufbuild/protobuf/wire";
import type { Clock } from "@coterie/ports";
import type { Admission } from "./admission.ts";
import { EtcdError } from "./errors.ts";
import * as errors from "./etcd-errors.ts";
import type { Call } from "./grpc/call.ts";
import { statusOf } from "./grpc/status.ts";
import { timeoutMsOf } from "./grpc/timeout.ts";
import { LeaderlessTimer } from "./leaderless.ts";
import { decodeLeniently } from "./lenient-decode.ts";
import type { CallCounts } from "./monitoring/call-counts.ts";
import type { Caller } from "./service/backend.ts";

export interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(input: Uint8Array | BinaryReader): T;
  fromJSON(value: unknown): T;
  toJSON(message: T): unknown;
}

/** A call, over gRPC or as JSON over HTTP. */
export type ServerCall = Pick<
  Call,
  "headers" | "certificate" | "isClosed" | "onClosed" | "listen" | "write" | "close"
> &
  Partial<Pick<Call, "backlog" | "setPaused">>;

// biome-ignore lint/suspicious/noExplicitAny: each call has messages of its own.
type AnyCodec = Codec<any>;

export interface Codecs {
  readonly requests: AnyCodec;
  readonly responses: AnyCodec;
  readonly isStream: boolean;
}

/** A call with a stream of requests and a stream of responses. */
export interface RequestStream<In, Out> {
  readonly requests: AsyncIterable<In>;
  /** If the client reads too slowly, returns a promise that resolves once there is room for more responses. */
  write(response: Out): Promise<void> | undefined;
  /** Aborted when the client has ended the call. */
  readonly signal: AbortSignal;
}

/** While a stream has more unprocessed requests than this, its client must wait. */
const waitingMax = 10_000;
/** With a later deadline, the log's own timeout applies. */
const timeoutMsMax = 10_000;
/** The client's timer should end the call, so that the client reports its own deadline. */
const graceMs = 50;

/** The handlers of all calls, by their path in etcd's API. */
export class Calls {
  readonly #handlers: Map<string, (call: ServerCall, caller: Caller) => Promise<void>> = new Map();
  readonly #codecs: Map<string, Codecs> = new Map();
  readonly #counts: CallCounts;
  readonly #leaderless: LeaderlessTimer;
  admission: Admission | undefined;

  constructor(counts: CallCounts, hasLeader: () => boolean, clock: Clock) {
    this.#leaderless = new LeaderlessTimer(clock, hasLeader);
    this.#counts = counts;
  }

  codecsOf(path: string): Codecs | undefined {
    return this.#codecs.get(path);
  }

  /** Adds a call with one request and one response. `isRead` tells whether a request changes nothing, and so can be repeated. */
  unary<In, Out>(
    path: string,
    requests: Codec<In>,
    responses: Codec<Out>,
    handle: (request: In, caller: Caller, call: ServerCall) => Promise<NoInfer<Out>>,
    isRead: (request: In) => boolean = () => false,
  ): void {
    this.#codecs.set(path, { requests, responses, isStream: false });
    this.#handlers.set(path, async (call, caller) => {
      const request = await new Promise<Buffer | undefined>((resolve) =>
        call.listen(resolve, () => resolve(undefined)),
      );
      if (request === undefined) return;
      const election = requiresLeader(call) && this.#leaderless.waitForLeader();
      if (election) await election;
      const asked = decodeLeniently(requests, request);
      /** Resolves with false if it has dropped the response for lack of room. */
      const respond = async (): Promise<boolean> => {
        const response = await handle(asked, caller, call);
        if (call.isClosed) return true;
        const bytes = responses.encode(response).finish();
        if (call.backlog?.add(call, bytes.length, isRead(asked)) === false) return false;
        void call.write(bytes);
        return true;
      };
      if (await respond()) return;
      if (!isRead(asked)) throw errors.unreadResponses();
      if (!call.isClosed) await call.backlog!.waitForTurn(call);
      if (!call.isClosed) await respond();
    });
  }

  stream<In, Out>(
    path: string,
    requests: Codec<In>,
    responses: Codec<Out>,
    handle: (stream: RequestStream<In, Out>, caller: Caller) => Promise<void>,
  ): void {
    this.#codecs.set(path, { requests, responses, isStream: true });
    this.#handlers.set(path, async (call, caller) => {
      const signal = signalOf(call);
      const write = (response: Out) => call.write(responses.encode(response).finish());
      const handled = handle({ requests: requestsOf(call, requests, signal), write, signal }, caller);
      if (!requiresLeader(call)) return handled;
      // `serve` then closes the call, which aborts the signal and so ends the handler.
      const lost = Promise.withResolvers<never>();
      using _ = this.#leaderless.add(() => lost.reject(errors.noLeader()));
      this.#leaderless.waitForLeader()?.catch(lost.reject);
      await Promise.race([handled, lost.promise]);
    });
  }

  readonly serve = async (call: ServerCall): Promise<void> => {
    const path = (call.headers.get(":path") ?? "").replace(/^\/(?:etcdserver|v3lock|v3election)pb\./, "");
    const handler = this.#handlers.get(path);
    if (handler === undefined) {
      call.close(statusOf("Unimplemented"), `${path} is not implemented here`);
      return;
    }
    const begun = this.#counts.begin(path);
    let code = 0;
    try {
      // Only calls in JSON arrive before the member has caught up.
      const starting = this.admission?.waitOf(path);
      if (starting) await starting;
      if (!starting || !call.isClosed) await handler(call, this.#callerOf(call));
      call.close();
    } catch (error) {
      code = error instanceof EtcdError ? error.code : statusOf("Internal");
      call.close(code, (error as Error).message);
    }
    this.#counts.end(path, code, begun);
  };

  #callerOf(call: ServerCall): Caller {
    const { headers, certificate } = call;
    return {
      token: headers.get("token") ?? headers.get("authorization"),
      certificate,
      wait: new CallWait(call),
    };
  }
}

/** Tells the log how long a client waits, and whether it has cancelled its call. */
class CallWait {
  readonly timeoutMs: number | undefined;
  readonly caller: CallWait = this;
  readonly #call: ServerCall;

  constructor(call: ServerCall) {
    const ms = timeoutMsOf(call.headers.get("grpc-timeout"));
    this.timeoutMs = ms !== undefined && ms < timeoutMsMax ? ms + graceMs : undefined;
    this.#call = call;
  }

  get isAborted(): boolean {
    return this.#call.isClosed;
  }
}

/** With this header, a client asks for an error if the member does not know a leader. */
function requiresLeader({ headers }: ServerCall): boolean {
  return headers.get("hasleader") === "true";
}

/** Returns a signal that is aborted when the client has ended the call. */
export function signalOf(call: ServerCall): AbortSignal {
  const controller = new AbortController();
  call.onClosed = () => controller.abort();
  if (call.isClosed) controller.abort();
  return controller.signal;
}

async function* requestsOf<In>(call: ServerCall, codec: Codec<In>, closed: AbortSignal): AsyncIterable<In> {
  let waiting: Buffer[] = [];
  let isEnded = false;
  let wake: () => void = () => {};
  closed.addEventListener("abort", () => wake(), { once: true });
  call.listen(
    (message) => {
      if (waiting.push(message) > waitingMax) call.setPaused?.(true);
      wake();
    },
    () => {
      isEnded = true;
      wake();
    },
  );
  for (;;) {
    const messages = waiting;
    waiting = [];
    call.setPaused?.(false);
    for (const message of messages) yield decodeLeniently(codec, message);
    if (waiting.length > 0) continue;
    if (isEnded || call.isClosed) return;
    await new Promise<void>((resolve) => {
      wake = resolve;
    });
  }
}
