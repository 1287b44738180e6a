import { later } from "@coterie/node-kit/web-client";
import { GatewayError } from "./error.ts";
import type { ClientCallOptions } from "./interface.ts";
import type { Invocation, Limits, Problem, ToGateway } from "./wire.ts";

const PENDING_MAX = 10_000;
const RETRY_MS = 500;

export interface Sender {
  /** Undefined while there is no connection. */
  readonly limits: Limits | undefined;
  /** Returns the reason if the server would not accept the message. */
  send(message: ToGateway): Problem | undefined;
}

/** The object of a call. */
export interface Target {
  /** The channel on which calls can be sent now. */
  readonly callChannel: number | undefined;
}

interface Pending extends Invocation {
  readonly target: Target;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly cleanUp: () => void;
  firstSentAt?: number;
  /** Whether an earlier attempt has ended without an answer that rules out a commit. */
  isInDoubt?: boolean;
  cancelRetry?: (() => void) | undefined;
}

/** The pending calls of a client. Each object gets one call at a time, so a retry cannot be overtaken by a later call. */
export class Calls {
  readonly #sender: Sender;
  readonly #timeoutMs: number;
  readonly #pending = new Map<number, Pending>();
  /** The calls that the server is working on, including those whose callers have given up. */
  readonly #sent = new Map<number, Target>();
  #lastId = 0;

  constructor(sender: Sender, timeoutMs: number) {
    this.#sender = sender;
    this.#timeoutMs = timeoutMs;
  }

  add(target: Target, invocation: Invocation, options: ClientCallOptions): Promise<unknown> {
    const { signal, timeoutMs = this.#timeoutMs } = options;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (!(timeoutMs > 0))
        throw new GatewayError({ code: "invalid", message: "timeoutMs must be above 0." });
      if (this.#pending.size >= PENDING_MAX)
        throw new GatewayError({
          code: "busy",
          message: `${PENDING_MAX} calls are pending. Wait for some of them.`,
        });
      const id = ++this.#lastId;
      const abort = (): void => {
        this.#take(id)?.reject(signal?.reason);
        this.flush();
      };
      // Timers with a longer delay fire at once.
      const cancel = later(Math.min(timeoutMs, 2 ** 31 - 1), () => {
        this.#fail(id, {
          code: "timeout",
          message: `${invocation.method} has no result after ${timeoutMs} ms.`,
        });
        this.flush();
      });
      signal?.addEventListener("abort", abort);
      const cleanUp = (): void => {
        cancel();
        signal?.removeEventListener("abort", abort);
      };
      this.#pending.set(id, { ...invocation, target, resolve, reject, cleanUp });
      this.flush();
    });
  }

  flush(): void {
    const occupied = new Set(this.#sent.values());
    for (const [id, call] of this.#pending) {
      if (this.#sent.size >= (this.#sender.limits?.callsMax ?? 0)) return;
      const { target, method, argument, firstSentAt } = call;
      const channel = target.callChannel;
      if (call.cancelRetry) occupied.add(target);
      if (channel === undefined || occupied.has(target)) continue;
      // The wall clock also runs while the machine sleeps.
      const ageMs = call.isInDoubt ? Math.max(0, Date.now() - firstSentAt!) : undefined;
      call.firstSentAt ??= Date.now();
      const problem = this.#sender.send({ kind: "call", channel, id, method, argument, ageMs });
      if (problem) this.#fail(id, problem);
      else {
        this.#sent.set(id, target);
        occupied.add(target);
      }
    }
  }

  resolve(id: number, value: unknown): void {
    this.#sent.delete(id);
    this.#take(id)?.resolve(value);
    this.flush();
  }

  reject(id: number, problem: Problem): void {
    this.#sent.delete(id);
    const call = this.#pending.get(id);
    if (call && problem.code === "unavailable") {
      call.isInDoubt ||= problem.mayCommit === true;
      call.cancelRetry = later(RETRY_MS, () => {
        call.cancelRetry = undefined;
        this.flush();
      });
    } else this.#fail(id, problem);
    this.flush();
  }

  /** The target's channel has ended, so its calls must be sent again. */
  interrupt(target: Target): void {
    for (const [id, sentTo] of this.#sent) {
      if (sentTo !== target) continue;
      this.#sent.delete(id);
      const call = this.#pending.get(id);
      if (call) call.isInDoubt = true;
    }
  }

  rejectAll(target: Target, problem: Problem): void {
    for (const [id, call] of this.#pending) if (call.target === target) this.#fail(id, problem);
    this.flush();
  }

  #fail(id: number, problem: Problem): void {
    const call = this.#take(id);
    const mayCommit = problem.mayCommit || call?.isInDoubt || this.#sent.has(id);
    call?.reject(new GatewayError({ ...problem, mayCommit }));
  }

  #take(id: number): Pending | undefined {
    const call = this.#pending.get(id);
    this.#pending.delete(id);
    call?.cleanUp();
    call?.cancelRetry?.();
    return call;
  }
}
