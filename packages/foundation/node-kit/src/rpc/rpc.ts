import { type AllowUndefined, refuseUnknown } from "@coterie/options";
import type { Clock, NodeId, Transport } from "@coterie/ports";
import { type Closable, closable } from "../closable.ts";
import type { Host } from "../host/host.ts";
import type { MetricsDescription } from "../monitoring/metrics.ts";
import { LateAnswers } from "../network/late-answers.ts";
import { InvalidOptionError } from "../transport-errors.ts";
import { refuseAsyncCodec } from "../wire/checks.ts";
import { type CallOptions, Calls } from "./calls.ts";
import { requireDependencies } from "./dependencies.ts";
import { envelopeCodec, kinds } from "./envelope.ts";
import { idsOf } from "./ids.ts";
import type { Handler, Method, ServeOptions } from "./method.ts";
import { Server } from "./server.ts";

export interface RpcDependencies {
  readonly transport: Transport;
  readonly clock: Clock;
}

export interface RpcOptions {
  /** The name of the channel for calls. Default: `rpc`. */
  readonly channel?: string;
  /** The timeout of calls that do not set one. Default: 10,000 ms. */
  readonly timeoutMs?: number;
  /** The maximum number of pending calls from this node. Default: 65,536. */
  readonly callsMax?: number;
  /** The maximum number of handlers that this node runs at a time. Further calls fail with `ERR_OVERLOADED`. Default: 65,536. */
  readonly servingMax?: number;
  /** The number of responses stored for repeated calls to methods with `once`. Default: 16,384. */
  readonly answersMax?: number;
}

/**
 * Calls between nodes. A call is executed at most once, unless `retryMs` is set. A call that fails with `CallTimeoutError` or
 * is aborted by its signal may have been executed, unless the error's `mayCommit` is false. An ended call is not sent later.
 */
export interface Rpc extends Disposable {
  /** The Unix time at which `createRpc` was called, in milliseconds. */
  readonly life: number;
  /**
   * Differs from that of every other rpc of this process.
   * @internal
   */
  readonly incarnation?: number;
  /** Serves a method until the result is disposed of. Throws `MethodInUseError`. */
  serve<Request, Response>(
    method: Method<Request, Response>,
    handler: Handler<Request, Response>,
    options?: ServeOptions,
  ): Disposable;
  /**
   * Calls a method of a peer, or of this node itself. Rejects with `UnreachableError`, `CallTimeoutError`,
   * `RemoteError`, `TooManyCallsError`, `TransportClosedError`, or the signal's reason.
   */
  call<Request, Response>(
    to: NodeId,
    method: Method<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response>;
  /** Gauges: pending calls, calls being served, and the smoothed response time. */
  metrics(): Readonly<Record<string, number>>;
}

const description: MetricsDescription = {
  prefix: "rpc",
  gauges: {
    pending_calls: "Calls of this node that are waiting for a response.",
    running_handlers: "Calls that this node is serving.",
  },
  counters: {
    calls_total: "Calls that this node has made.",
    failed_calls_total: "Calls of this node that have failed, timed out or were aborted.",
  },
};

const callOptions = ["timeoutMs", "signal", "trace", "retryMs", "silenceMs"];
/** `callGroup` passes its options on. */
const accepted = [...callOptions, "need", "remaining"];

function checkCallOptions(options: CallOptions, isStrict: boolean): void {
  // An `AbortController` is a valid set of options, and inherits `abort`.
  for (const name in options)
    if ((isStrict ? !accepted.includes(name) : name === "timeout") && Object.hasOwn(options, name))
      refuseUnknown("call", { [name]: options[name as keyof CallOptions] }, callOptions, InvalidOptionError);
}

/** What `createRpc` returns. */
export type RpcHandle = Rpc & Closable;

/** Opens the channel for calls. A transport can open each channel name only once at a time. */
export function createRpc(
  dependencies: RpcDependencies,
  options: AllowUndefined<RpcOptions> = {},
): RpcHandle {
  const { transport, clock } = requireDependencies("createRpc", dependencies);
  refuseUnknown(
    "createRpc",
    options,
    ["channel", "timeoutMs", "callsMax", "servingMax", "answersMax"],
    InvalidOptionError,
  );
  // Services have channels of their own, and pass on their callers' options. There, only `timeout` is surely a mistake.
  const isStrict = options.channel === undefined;
  const { timeoutMs = 10_000, callsMax = 65_536, servingMax = 65_536, answersMax = 16_384 } = options;
  for (const [name, value] of Object.entries({ timeoutMs, callsMax, servingMax, answersMax }))
    if (!(value > 0)) throw new InvalidOptionError(`${name} is ${value}: use a number above 0`);
  const name = options.channel ?? "rpc";
  const channel = transport.open(name, envelopeCodec);
  const incarnation = idsOf(dependencies).nextIncarnation();
  const calls = new Calls(
    transport.id,
    channel,
    clock,
    callsMax,
    timeoutMs,
    new LateAnswers(transport, channel),
    incarnation,
  );
  const server = new Server(channel, clock, servingMax, answersMax);
  channel.receive((from, envelope) => {
    if (envelope.kind === kinds.request) server.request(from, envelope);
    else if (envelope.kind === kinds.cancel) server.cancel(from, envelope);
    else if (envelope.kind === kinds.abandoned) calls.abandoned(from, envelope);
    else if (envelope.kind === kinds.response || envelope.kind === kinds.failure)
      calls.answer(from, envelope);
    else if (envelope.kind === kinds.probe) server.probe(from, envelope);
    else if (envelope.kind === kinds.unknown) calls.unknown(from, envelope);
  });
  const unmeasure = (dependencies as Partial<Pick<Host, "measure">>).measure?.(`rpc:${name}`, () => ({}), {
    ...description,
    label: ["channel", name],
    values: () => ({
      pending_calls: calls.size,
      running_handlers: server.size,
      calls_total: calls.made,
      failed_calls_total: calls.made - calls.succeeded - calls.size,
    }),
  });
  let isClosed = false;
  return closable<Rpc>({
    life: Math.floor(clock.wall()),
    incarnation,
    serve(method, handler, how) {
      refuseUnknown("serve", how, ["once", "reportsMayCommit"], InvalidOptionError);
      refuseAsyncCodec(method.request);
      refuseAsyncCodec(method.response);
      return server.serve(method, handler, how);
    },
    call(to, method, request, how) {
      try {
        if (how !== undefined) checkCallOptions(how, isStrict);
        // A plain function has no tag.
        if (Symbol.toStringTag in Object(method.response?.decode)) refuseAsyncCodec(method.response);
      } catch (error) {
        return Promise.reject(error);
      }
      return calls.call(to, method, request, how);
    },
    metrics: () => ({ calls: calls.size, serving: server.size, roundTripMs: calls.roundTripMs }),
    [Symbol.dispose]() {
      if (isClosed) return;
      isClosed = true;
      unmeasure?.();
      calls.close();
      server.close();
      channel[Symbol.dispose]();
    },
  });
}
