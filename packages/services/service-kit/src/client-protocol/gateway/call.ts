import type { QueuedCall, TimeLimit } from "@coterie/log-engine/internal";
import { type Kind, kinds, type Message, remoteLimits } from "../frames.ts";
import type { Access } from "./access.ts";
import type { MemoryShare } from "./request-memory.ts";

/** A client on one connection. Use it as the key of a `WeakMap` for whatever a service keeps per connection. */
export interface Caller {
  /** The same on all nodes. No client with another token can have it. */
  readonly id: string;
  readonly access: Access;
  /** Aborted when the connection ends. The client may continue on another node, so its sessions must stay. */
  readonly closed: AbortSignal;
  /** Aborted when the connection only waits for its last answers. */
  readonly draining: AbortSignal;
  /** Slows the client down for costly work: as much as this many calls do at the default rate, or this many bytes. */
  charge(calls: number, bytes?: number): void;
  /** Counts the current call as this many against the client's rate. */
  countBatch(calls: number): void;
}

export interface Call {
  readonly caller: Caller;
  /** May be infinite in a poll. */
  readonly timeoutMs: number;
  /** Aborted when the client gives up or the connection ends. It is created on demand, so leave it alone in quick methods. */
  readonly signal: AbortSignal;
  /** Like `signal.aborted`, but creates no signal. */
  readonly isAborted?: boolean;
}

/** A method gets whatever the client has sent, and must check it. It may run twice for one call, also on two nodes at once. */
export interface Method {
  /** Whether the method waits for news. It must then end when the call's signal is aborted. */
  readonly isPoll?: boolean;
  /** Whether a closing node answers this poll. It must then stop waiting for news when `caller.draining` is aborted. */
  readonly isDrained?: (argument: unknown) => boolean;
  /**
   * May return a function, or a promise of one. The connection calls it when the client has room for more results, and treats
   * its result like that of `run`. Put costly work and large results there: many calls of one client may get ready at once.
   */
  run(argument: unknown, call: Call): unknown;
}

export type Methods = Readonly<Record<string, Method>>;

/** Calls up to this total size, and smaller polls, run even if the node's budget is used up. So a worker keeps its leases. */
export const smallBytes: number = 16 * 1024;

export class RunningCall implements Call, QueuedCall {
  readonly caller: Caller;
  readonly number: number;
  readonly kind: Kind;
  readonly deadline: number;
  timeoutMs: number;
  /** The encoded call, until it begins. */
  value: Uint8Array | undefined;
  /** The memory that the call takes until it begins. */
  readonly cost: number;
  readonly since: number;
  limitMs: number;
  /** Known once the call has begun. A poll has none. */
  timeLimit: TimeLimit | undefined;
  /** Whether the call is urgent and short, so that it never waits behind others. */
  readonly isExpress: boolean;
  /** The memory that the argument takes. */
  bytes = 0;
  isPoll = false;
  isAborted = false;
  #share: MemoryShare | undefined;
  #controller: AbortController | undefined;

  constructor(caller: Caller, { kind, number, timeoutMs, value }: Required<Message>, now: number) {
    this.caller = caller;
    this.number = number;
    this.kind = kind;
    this.deadline = now + timeoutMs;
    this.timeoutMs = this.limitMs = timeoutMs;
    this.since = now;
    this.cost = value.length + 512;
    this.value = value;
    this.isExpress = kind === kinds.urgentCall && value.length <= smallBytes;
  }

  /** Takes the time limit that the client has sent with the call. */
  limitTo(ms: unknown, isRenewed: boolean): void {
    if (typeof ms !== "number" || !(ms >= 0)) return;
    this.limitMs = ms;
    this.timeLimit = { ms: isRenewed ? Math.min(ms, remoteLimits.callMsMax) : ms, isRenewed };
    if (isRenewed) this.timeoutMs = this.timeLimit.ms;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.isAborted) this.#controller.abort();
    return this.#controller.signal;
  }

  /** Moves the argument's memory to a share of the node's budget, or frees it. */
  countIn(share: MemoryShare | undefined): void {
    this.#share?.add(-this.bytes);
    this.#share = share;
    share?.add(this.bytes);
  }

  abort(): void {
    this.isAborted = true;
    this.#controller?.abort();
  }
}
