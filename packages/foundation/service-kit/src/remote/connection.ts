import { BusyError, type Cancel, type Host, OptionError, StoppedError, withoutContext } from "@coterie/host";
import { encodePooled } from "@coterie/state-machine";
import { DiskError } from "@coterie/storage";
import type { Access } from "./access.ts";
import type { Carrier } from "./carrier.ts";
import { sentError } from "./errors.ts";
import { decoded } from "./fields.ts";
import {
  encode,
  FrameWriter,
  kinds,
  type Message,
  messagesIn,
  protocolVersion,
  remoteLimits,
  type Welcome,
} from "./frames.ts";
import { Queue } from "./queue.ts";
import type { MemoryShare, RequestMemory } from "./request-memory.ts";
import { type GatewayLimits, Throttle } from "./throttle.ts";
import type { Turns } from "./turns.ts";

export type { GatewayLimits };

/** A client on one connection. Use it as the key of a `WeakMap` for whatever a service keeps per connection. */
export interface Caller {
  /** The same on all nodes. No client with another token can have it. */
  readonly id: string;
  readonly access: Access;
  /** Aborted when the connection ends. The client may continue on another node, so its sessions must stay. */
  readonly closed: AbortSignal;
  /** Slows the client down for costly work: as much as this many calls do at the default rate, or this many bytes. */
  charge(calls: number, bytes?: number): void;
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
  /**
   * May return a function, or a promise of one. The connection calls it when the client has room for more results, and treats
   * its result like that of `run`. Put costly work and large results there: many calls of one client may get ready at once.
   */
  run(argument: unknown, call: Call): unknown;
}

export type Methods = Readonly<Record<string, Method>>;

/** What a connection needs from its gateway. */
export interface Served {
  readonly host: Host;
  readonly limits: GatewayLimits;
  readonly turns: Turns;
  readonly counts: { calls: number; errors: number; throttled: number; dropped: number };
  readonly marks: readonly string[];
  method(name: string): Method | undefined | Promise<Method | undefined>;
}

/** The gateway reads no more calls while this many bytes of calls run, or of results wait for the client. */
const pauseBytes = 32 * 1024 * 1024;
/** The memory that the arguments of a client's polls may take. */
const pollBytesMax = 64 * 1024 * 1024;
/** Calls up to this total size, and smaller polls, run even if the node's budget is used up. So a worker keeps its leases. */
const smallBytes = 16 * 1024;
const recheckMs = 20;
/** The client's pings are not read during a pause. It hears this often that the node is alive. */
const signOfLifeMs = 500;
const nothing: Uint8Array = encode(null);

class RunningCall implements Call {
  readonly caller: Caller;
  readonly number: number;
  timeoutMs: number;
  /** The memory that the argument takes. */
  bytes = 0;
  isPoll = false;
  isAborted = false;
  #share: MemoryShare | undefined;
  #controller: AbortController | undefined;

  constructor(caller: Caller, number: number, timeoutMs: number) {
    this.caller = caller;
    this.number = number;
    this.timeoutMs = timeoutMs;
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

/** A gateway's end of a connection: runs the client's calls, and bounds their number, size and rate. */
export class Connection implements Caller {
  id = "";
  readonly access: Access;
  heardAt: number;
  readonly #gateway: Served;
  readonly #carrier: Carrier;
  readonly #writer: FrameWriter;
  readonly #onClosed: () => void;
  readonly #closing: AbortController = new AbortController();
  readonly closed: AbortSignal = this.#closing.signal;
  readonly #running: Map<number, RunningCall> = new Map();
  readonly #throttle: Throttle;
  readonly #callMemory: MemoryShare;
  /** Separate, because a poll may wait for a call. */
  readonly #pollMemory: MemoryShare;
  /** What has arrived while the connection was paused. */
  readonly #frames: Queue<Uint8Array> = new Queue();
  readonly #messages: Queue<Required<Message>> = new Queue();
  /** The calls whose result or next step waits until the client has room. */
  readonly #ready: Queue<readonly [RunningCall, unknown]> = new Queue();
  #polls = 0;
  #pollBytes = 0;
  #runningBytes = 0;
  #isWorking = false;
  #cancelPause: Cancel | undefined;
  #signedAt: number = Number.NEGATIVE_INFINITY;
  readonly #onAccessEnded = (): void => this.close(this.access.ended!.reason);

  constructor(
    gateway: Served,
    memory: RequestMemory,
    carrier: Carrier,
    access: Access,
    onClosed: () => void,
  ) {
    this.access = access;
    this.heardAt = gateway.host.clock.now();
    this.#gateway = gateway;
    this.#carrier = carrier;
    this.#writer = new FrameWriter((frame) => carrier.send(frame));
    this.#throttle = new Throttle(gateway.host.clock, gateway.limits);
    this.#callMemory = memory.shareOf(`calls ${access.name}`);
    this.#pollMemory = memory.shareOf(`polls ${access.name}`);
    this.#onClosed = onClosed;
  }

  get hasGreeted(): boolean {
    return this.id !== "";
  }

  start(): void {
    this.#carrier.listen({
      frame: (frame) => {
        this.#frames.add(frame);
        withoutContext(() => this.#work());
      },
      closed: () => this.close(),
    });
    this.access.ended?.addEventListener("abort", this.#onAccessEnded);
    if (this.access.ended?.aborted) this.#onAccessEnded();
  }

  charge(calls: number, bytes = 0): void {
    this.#throttle.chargeWork(calls, bytes);
  }

  /** Sends results, and then reads calls, for as long as the client has room and is within its rates. */
  #work(): void {
    if (this.#isWorking || this.#cancelPause) return;
    const { clock } = this.#gateway.host;
    this.#isWorking = true;
    let now = clock.now();
    while (this.#ready.size + this.#messages.size + this.#frames.size > 0 && !this.closed.aborted) {
      const isUnread = this.#carrier.bufferedBytes > pauseBytes;
      // A client that reads nothing counts as silent.
      if (!isUnread) this.heardAt = now;
      const isFull = isUnread || (this.#ready.size === 0 && !this.#hasRoom());
      const resumeAt = isFull ? now + recheckMs : this.#throttle.resumeAt;
      if (resumeAt > now) {
        this.#pause(now, resumeAt);
        break;
      }
      if (!this.#gateway.turns.take(this.access, this.#resume, now)) {
        this.#pause(now, Number.POSITIVE_INFINITY);
        break;
      }
      const ready = this.#ready.take();
      if (ready) this.#continue(...ready);
      else this.#readNext();
      now = this.#gateway.turns.worked(now);
    }
    this.#isWorking = false;
  }

  /** Whether there is memory for the next call. A busy connection leaves room for the others of its token. */
  #hasRoom(): boolean {
    const [running, next] = [this.#runningBytes, this.#messages.first?.value.length ?? 0];
    if (running + next <= smallBytes) return true;
    return running <= pauseBytes && this.#callMemory.hasRoom(next, running > smallBytes);
  }

  readonly #resume = (): void => {
    if (this.closed.aborted) return;
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    this.#work();
    if (!this.#cancelPause) this.#carrier.pause(false);
  };

  #pause(now: number, until: number): void {
    this.#gateway.counts.throttled++;
    this.#carrier.pause(true);
    this.#cancelPause = this.#gateway.host.clock.wake(Math.min(until, now + signOfLifeMs), this.#resume);
    if (now - this.#signedAt < signOfLifeMs / 2 || this.#carrier.bufferedBytes > 0) return;
    this.#signedAt = now;
    this.#writer.add({ kind: kinds.result, number: 0, value: nothing });
  }

  #readNext(): void {
    try {
      const message = this.#messages.take();
      if (message) return this.#onMessage(message);
      const messages = messagesIn(this.#frames.take()!);
      if (messages.length === 0) throw new RangeError();
      for (const one of messages) this.#messages.add(one);
    } catch (error) {
      this.#gateway.counts.dropped++;
      this.close(
        error instanceof OptionError ? error : new OptionError("The client's message is malformed."),
      );
    }
  }

  /** Throws if the client breaks the protocol. */
  #onMessage({ kind, number, timeoutMs, value }: Required<Message>): void {
    this.#throttle.charge(1, value.length);
    if (kind === kinds.cancel) return this.#running.get(number)?.abort();
    if (kind !== kinds.call || this.#running.has(number)) throw new RangeError();
    if (!this.hasGreeted) {
      const [, hello] = decoded("The greeting", value).value as readonly unknown[];
      return this.#answer(kinds.result, number, this.#greet(hello));
    }
    const call = new RunningCall(this, number, timeoutMs);
    this.#running.set(number, call);
    this.#continue(call, () => this.#begin(call, value));
  }

  #greet(hello: unknown): Welcome {
    const { version, name } = hello as Readonly<Record<string, unknown>>;
    const { host, marks } = this.#gateway;
    if (typeof name !== "string" || !/^[a-z0-9]{1,32}$/.test(name)) throw new RangeError();
    if (version !== protocolVersion)
      throw new OptionError(
        `Node ${host.id} runs an earlier release than this client. Upgrade the nodes first.`,
      );
    this.id = `${this.access.name}.${name}`;
    return { id: this.id, node: host.id, cluster: marks };
  }

  #begin(call: RunningCall, bytes: Uint8Array): unknown {
    const { host, counts } = this.#gateway;
    const { value, cost } = decoded("The call", bytes);
    const [name, argument] = Array.isArray(value) ? value : [];
    if (typeof name !== "string") throw new OptionError("The call is malformed.");
    if (name === "ping") return null;
    counts.calls++;
    call.bytes = cost;
    call.countIn(this.#callMemory);
    this.#runningBytes += cost;
    if (this.#running.size > remoteLimits.callsMax + remoteLimits.pollsMax) throw tooMany();
    const method = this.#gateway.method(name);
    if (!(method instanceof Promise)) return this.#run(call, name, method, argument);
    const since = host.clock.now();
    return method.then((opened) => () => {
      call.timeoutMs = Math.max(0, call.timeoutMs - (host.clock.now() - since));
      return this.#run(call, name, opened, argument);
    });
  }

  #run(call: RunningCall, name: string, method: Method | undefined, argument: unknown): unknown {
    if (method === undefined)
      throw new OptionError(
        `Node ${this.#gateway.host.id} has no method ${name.slice(0, 100)}. Upgrade the nodes first.`,
      );
    if (method.isPoll) {
      call.isPoll = true;
      this.#polls++;
      this.#runningBytes -= call.bytes;
      this.#pollBytes += call.bytes;
      if (this.#polls > remoteLimits.pollsMax || this.#pollBytes > pollBytesMax) throw tooMany();
      call.countIn(undefined);
      if (call.bytes > smallBytes) {
        if (!this.#pollMemory.hasRoom(call.bytes)) throw tooMany();
        call.countIn(this.#pollMemory);
      }
    } else {
      call.timeoutMs = Math.min(call.timeoutMs, remoteLimits.callMsMax);
      if (this.#running.size - this.#polls > remoteLimits.callsMax) throw tooMany();
    }
    return method.run(argument, call);
  }

  /** Takes a call's next step, which is a function, or sends its result. */
  #continue(call: RunningCall, next: unknown): void {
    try {
      let result = next;
      while (typeof result === "function" && !call.isAborted) result = result();
      if (result instanceof Promise) {
        const resume = (later: unknown): void => {
          if (this.closed.aborted) return;
          this.#ready.add([call, later]);
          this.#work();
        };
        return void result.then(resume, (error: unknown) => this.#fail(call, error));
      }
      if (!call.isAborted) this.#answer(kinds.result, call.number, result);
      this.#forget(call);
    } catch (error) {
      this.#fail(call, error);
    }
  }

  #fail(call: RunningCall, error: unknown): void {
    this.#forget(call);
    if (call.isAborted) return;
    this.#gateway.counts.errors++;
    // Another node can still run the call.
    if (error instanceof StoppedError || error instanceof DiskError) this.close(error);
    else this.#answer(kinds.error, call.number, sentError(error));
  }

  #forget(call: RunningCall): void {
    const { number, isPoll, bytes } = call;
    call.countIn(undefined);
    this.#running.delete(number);
    this.#polls -= Number(isPoll);
    if (isPoll) this.#pollBytes -= bytes;
    else this.#runningBytes -= bytes;
  }

  #answer(kind: Message["kind"], number: number, result: unknown): void {
    const value = encodePooled(result);
    this.#throttle.charge(0, value.length);
    this.#writer.add({ kind, number, value });
  }

  /** Tells the client the reason, if there is one. */
  close(reason?: Error): void {
    if (this.closed.aborted) return;
    if (reason) this.#writer.add({ kind: kinds.error, number: 0, value: encode(sentError(reason)) });
    this.#writer.flush();
    this.#carrier.close();
    this.#cancelPause?.();
    this.access.ended?.removeEventListener("abort", this.#onAccessEnded);
    for (const call of this.#running.values()) {
      call.abort();
      call.countIn(undefined);
    }
    this.#closing.abort();
    this.#onClosed();
  }
}

function tooMany(): Error {
  return new BusyError("This client has too many calls or watches at once. Wait for some of them to end.");
}
