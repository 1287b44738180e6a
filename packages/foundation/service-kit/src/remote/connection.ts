import { BusyError, type Cancel, type Host, OptionError, StoppedError, withoutContext } from "@coterie/host";
import type { Access } from "./access.ts";
import type { Carrier } from "./carrier.ts";
import { sentError } from "./errors.ts";
import {
  decode,
  encode,
  FrameWriter,
  kinds,
  type Message,
  messagesIn,
  protocolVersion,
  remoteLimits,
  type Welcome,
} from "./frames.ts";

/** A client on one connection. Use it as the key of a `WeakMap` for whatever a service keeps per connection. */
export interface Caller {
  /** The same on all nodes. No client with another token can have it. */
  readonly id: string;
  readonly access: Access;
  /** Aborted when the connection ends. The client may continue on another node, so its sessions must stay. */
  readonly closed: AbortSignal;
  /** Counts costly work as this many further calls against the client's rate. */
  charge(calls: number): void;
}

export interface Call {
  readonly caller: Caller;
  /** May be infinite in a poll. */
  readonly timeoutMs: number;
  /** Aborted when the client gives up or the connection ends. It is created on demand, so leave it alone in quick methods. */
  readonly signal: AbortSignal;
}

/** A method gets whatever the client has sent, and must check it. It may run twice for one call, also on two nodes at once. */
export interface Method {
  /** Whether the method waits for news. It must then end when the call's signal is aborted. */
  readonly isPoll?: boolean;
  run(argument: unknown, call: Call): unknown;
}

export type Methods = Readonly<Record<string, Method>>;

/** A client that exceeds a rate is slowed down, and gets no error. */
export interface GatewayLimits {
  readonly callsPerSecond: number;
  /** Counts the calls and their results. */
  readonly bytesPerSecond: number;
}

/** What a connection needs from its gateway. */
export interface Served {
  readonly host: Host;
  readonly limits: GatewayLimits;
  readonly counts: { calls: number; errors: number; throttled: number; dropped: number };
  readonly marks: readonly string[];
  method(name: string): Method | undefined | Promise<Method | undefined>;
}

/** The gateway reads no more calls while this many bytes of calls run, or of results wait for the client. */
const pauseBytes = 32 * 1024 * 1024;
/** The gateway drops a client for which this many bytes of results wait. */
const dropBytes = 256 * 1024 * 1024;
/** A client may be this far ahead of its rate. */
const burstMs = 100;
const recheckMs = 20;
const nothing: Uint8Array = encode(null);

class RunningCall implements Call {
  readonly caller: Caller;
  timeoutMs: number;
  isAborted = false;
  #controller: AbortController | undefined;

  constructor(caller: Caller, timeoutMs: number) {
    this.caller = caller;
    this.timeoutMs = timeoutMs;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.isAborted) this.#controller.abort();
    return this.#controller.signal;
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
  /** The frames that have arrived while the connection was paused. */
  readonly #unread: Uint8Array[] = [];
  #polls = 0;
  #runningBytes = 0;
  /** The time at which the client will have used no more than its rate. */
  #paidAt = 0;
  #cancelPause: Cancel | undefined;
  readonly #onAccessEnded = (): void => this.close(this.access.ended!.reason);

  constructor(gateway: Served, carrier: Carrier, access: Access, onClosed: () => void) {
    this.access = access;
    this.heardAt = gateway.host.clock.now();
    this.#gateway = gateway;
    this.#carrier = carrier;
    this.#writer = new FrameWriter((frame) => carrier.send(frame));
    this.#onClosed = onClosed;
  }

  get hasGreeted(): boolean {
    return this.id !== "";
  }

  start(): void {
    this.#carrier.listen({
      frame: (frame) => {
        this.#unread.push(frame);
        if (!this.#cancelPause) withoutContext(() => this.#read());
      },
      closed: () => this.close(),
    });
    this.access.ended?.addEventListener("abort", this.#onAccessEnded);
    if (this.access.ended?.aborted) this.#onAccessEnded();
  }

  charge(calls: number, bytes = 0): void {
    const { host, limits } = this.#gateway;
    const ms = 1_000 * Math.max(calls / limits.callsPerSecond, bytes / limits.bytesPerSecond);
    this.#paidAt = Math.max(this.#paidAt, host.clock.now()) + ms;
  }

  #read(): void {
    const { clock } = this.#gateway.host;
    this.heardAt = clock.now();
    while (this.#unread.length > 0 && !this.closed.aborted) {
      const isFull = this.#runningBytes > pauseBytes || this.#carrier.bufferedBytes > pauseBytes;
      const resumeAt = isFull ? this.heardAt + recheckMs : this.#paidAt - burstMs;
      if (resumeAt > this.heardAt) return this.#pauseUntil(resumeAt);
      try {
        const frame = this.#unread.shift()!;
        const messages = messagesIn(frame);
        this.charge(Math.max(1, messages.length), frame.length);
        for (const message of messages) if (!this.closed.aborted) this.#onMessage(message);
      } catch (error) {
        this.#gateway.counts.dropped++;
        this.close(
          error instanceof OptionError ? error : new OptionError("The client's message is malformed."),
        );
      }
    }
  }

  #pauseUntil(at: number): void {
    this.#gateway.counts.throttled++;
    this.#carrier.pause(true);
    this.#cancelPause = this.#gateway.host.clock.wake(at, () => {
      this.#cancelPause = undefined;
      this.#read();
      if (!this.#cancelPause) this.#carrier.pause(false);
    });
    // The client's pings are not read meanwhile, and it must not take this node for dead.
    if (this.#carrier.bufferedBytes === 0)
      this.#writer.add({ kind: kinds.result, number: 0, value: nothing });
  }

  /** Throws if the client breaks the protocol. */
  #onMessage({ kind, number, timeoutMs, value }: Required<Message>): void {
    if (kind === kinds.cancel) return this.#running.get(number)?.abort();
    const [name, argument] = decode(value) as readonly unknown[];
    if (kind !== kinds.call || typeof name !== "string" || this.#running.has(number)) throw new RangeError();
    if (!this.hasGreeted) return this.#answer(kinds.result, number, this.#greet(argument));
    if (name === "ping") return this.#answer(kinds.result, number, null);
    void this.#run(number, name, argument, new RunningCall(this, timeoutMs), value.length);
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

  async #run(
    number: number,
    name: string,
    argument: unknown,
    call: RunningCall,
    bytes: number,
  ): Promise<void> {
    const { host, counts } = this.#gateway;
    let polls = 0;
    counts.calls++;
    this.#running.set(number, call);
    this.#runningBytes += bytes;
    try {
      if (this.#running.size > remoteLimits.callsMax + remoteLimits.pollsMax) throw tooMany();
      let method = this.#gateway.method(name);
      if (method instanceof Promise) {
        const since = host.clock.now();
        method = await method;
        call.timeoutMs = Math.max(0, call.timeoutMs - (host.clock.now() - since));
      }
      if (method === undefined)
        throw new OptionError(
          `Node ${host.id} has no method ${name.slice(0, 100)}. Upgrade the nodes first.`,
        );
      polls = Number(method.isPoll === true);
      this.#polls += polls;
      if (polls === 0) call.timeoutMs = Math.min(call.timeoutMs, remoteLimits.callMsMax);
      const others = this.#running.size - this.#polls;
      if (polls > 0 ? this.#polls > remoteLimits.pollsMax : others > remoteLimits.callsMax) throw tooMany();
      const result = call.isAborted ? undefined : await method.run(argument, call);
      if (!call.isAborted) this.#answer(kinds.result, number, result);
    } catch (error) {
      if (call.isAborted) return;
      counts.errors++;
      // Another node can still run the call.
      if (error instanceof StoppedError) this.close(error);
      else this.#answer(kinds.error, number, sentError(error));
    } finally {
      this.#polls -= polls;
      this.#running.delete(number);
      this.#runningBytes -= bytes;
    }
  }

  #answer(kind: Message["kind"], number: number, result: unknown): void {
    const value = encode(result);
    this.charge(0, value.length);
    this.#writer.add({ kind, number, value });
    if (this.#carrier.bufferedBytes <= dropBytes) return;
    this.#gateway.counts.dropped++;
    this.close();
  }

  /** Tells the client the reason, if there is one. */
  close(reason?: Error): void {
    if (this.closed.aborted) return;
    if (reason) this.#writer.add({ kind: kinds.error, number: 0, value: encode(sentError(reason)) });
    this.#writer.flush();
    this.#carrier.close();
    this.#cancelPause?.();
    this.access.ended?.removeEventListener("abort", this.#onAccessEnded);
    for (const call of this.#running.values()) call.abort();
    this.#closing.abort();
    this.#onClosed();
  }
}

function tooMany(): Error {
  return new BusyError("This client has too many calls or watches at once. Wait for some of them to end.");
}
