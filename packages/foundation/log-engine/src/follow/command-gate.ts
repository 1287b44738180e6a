import type { Host } from "@coterie/node-kit";
import type { IncomingCall, Method, Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import type { ForwardResponse, Refusal, RequestNumber } from "../gen/follow.ts";
import { uniqueId } from "../unique-id.ts";
import { Duplicates } from "./duplicates.ts";

interface Numbered {
  readonly number?: RequestNumber | undefined;
}

type Handler<Request> = (request: Request, call: IncomingCall) => Promise<ForwardResponse>;

/**
 * Lets each command of another node through at most once. It also answers while this node serves no commands, because the rpc
 * would refuse a duplicate as if it had had no effect, and its sender would then repeat it at another member.
 */
export class CommandGate {
  /** Each command names the start that it is meant for, because only that start knows whether the command has arrived before. */
  readonly start: number;
  readonly #host: Host;
  readonly #startedAt: number;
  readonly #duplicates: Duplicates = new Duplicates();
  readonly #handlers: Map<object, Handler<never>> = new Map();

  /** Serves the methods for as long as the rpc is open. */
  constructor(host: Host, rpc: Rpc, methods: readonly Method<Numbered, ForwardResponse>[]) {
    this.#host = host;
    this.start = uniqueId(host);
    this.#startedAt = host.clock.now();
    for (const method of methods)
      rpc.serve(method, (request, call) => this.#pass(method, request, call), { once: true });
  }

  /** Passes the requests of one of the methods to the handler, until the result is disposed of. */
  serve<Request extends Numbered>(
    method: Method<Request, ForwardResponse>,
    handler: Handler<Request>,
  ): Disposable {
    const handlers = this.#handlers;
    handlers.set(method, handler);
    return {
      [Symbol.dispose]: () => {
        if (handlers.get(method) === handler) handlers.delete(method);
      },
    };
  }

  #pass(method: object, request: Numbered, call: IncomingCall): ForwardResponse | Promise<ForwardResponse> {
    const refusal = request.number && this.#refusalOf(call.from, request.number);
    if (refusal) return { result: new Uint8Array(), index: 0, leader: "", refusal, start: this.start };
    const handler = this.#handlers.get(method);
    if (handler) return handler(request as never, call);
    throw Object.assign(new Error("no such method is served here"), { code: "ERR_UNKNOWN_METHOD" });
  }

  #refusalOf(from: NodeId, number: RequestNumber): Refusal | undefined {
    if (number.start !== this.start)
      return {
        ...unknown("This command may have arrived before this member restarted."),
        startedMsAgo: this.#host.clock.now() - this.#startedAt,
      };
    if (!this.#duplicates.has(from, number)) return undefined;
    return unknown("This command has arrived before, and its result is no longer stored.");
  }
}

function unknown(message: string): Refusal {
  return { code: "COTERIE_TIMEOUT", message, mayCommit: true, elsewhere: true };
}
