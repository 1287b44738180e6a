import { FairQueue } from "@coterie/log-engine/internal";
import { StoppedError, withoutContext } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Cancel } from "@coterie/ports";
import { encodePooled } from "@coterie/state-machine";
import { DiskError } from "@coterie/storage";
import type { Carrier } from "../carrier.ts";
import { sentError, UnsupportedError } from "../errors.ts";
import { featureNames } from "../features.ts";
import {
  drainMs,
  encode,
  type Hello,
  kinds,
  type Message,
  messagesIn,
  ownCall,
  protocolVersion,
  remoteLimits,
  type Welcome,
} from "../frames.ts";
import { Queue } from "../queue.ts";
import { refusalOf1xClient } from "../versions.ts";
import { hasExpired, type Parcel, shortBytes, Wire } from "../wire.ts";
import type { Access } from "./access.ts";
import { type Caller, type Method, RunningCall, smallBytes } from "./call.ts";
import { expressBytesMax, holdBytes, pauseBytes, pollBytesMax, tooMany } from "./connection-limits.ts";
import { Drain } from "./drain.ts";
import { decoded } from "./fields.ts";
import { identify, type PassSigner } from "./pass.ts";
import type { MemoryShare, RequestMemory } from "./request-memory.ts";
import type { Spreader } from "./spreader.ts";
import { defaultLimits, type GatewayLimits, Throttle } from "./throttle.ts";
import type { Turns } from "./turns.ts";

/** What a connection needs from its gateway. */
export interface Served extends PassSigner {
  readonly limits: GatewayLimits;
  readonly turns: Turns;
  readonly counts: { calls: number; errors: number; throttled: number; dropped: number };
  readonly marks: readonly string[];
  /** Call it before refusing a client of Coterie 1.x. */
  note1xClient(connection: Connection): void;
  method(name: string): Method | undefined | Promise<Method | undefined>;
}

const recheckMs = 20;
/** A ping may wait behind a pause or a large frame. The client then hears this often that the node is alive. */
const signOfLifeMs = 500;
const nothing: Uint8Array = encode(null);

/** A gateway's end of a connection: runs the client's calls, and bounds their number, size and rate. */
export class Connection implements Caller {
  id = "";
  readonly access: Access;
  readonly draining: AbortSignal;
  /** Where the client is, or empty. */
  readonly address: string;
  heardAt: number;
  readonly #gateway: Served;
  readonly #carrier: Carrier;
  readonly #wire: Wire<Parcel>;
  readonly #drain: Drain;
  readonly #spreader: Spreader;
  readonly #onClosed: () => void;
  readonly #closing: AbortController = new AbortController();
  readonly closed: AbortSignal = this.#closing.signal;
  readonly #running: Map<number, RunningCall> = new Map();
  readonly #throttle: Throttle;
  /** Urgent calls count for `#throttle` too, but wait only for this one. */
  readonly #expressThrottle: Throttle;
  /** For the messages that are no calls. */
  readonly #readThrottle: Throttle;
  readonly #callMemory: MemoryShare;
  /** Separate, because a poll may wait for a call. */
  readonly #pollMemory: MemoryShare;
  /** What has arrived while the connection was paused. */
  readonly #frames: Queue<Uint8Array> = new Queue();
  /** The calls that have not begun, and their memory. */
  readonly #express: FairQueue<RunningCall> = new FairQueue(() => {});
  #waitingBytes = 0;
  readonly #others: FairQueue<RunningCall> = new FairQueue((call, ms) => {
    this.#waitingBytes -= call.cost;
    this.#forget(call);
    this.#refuse(call.number, kinds.busyGateway, ms);
  });
  /** The calls whose result or next step waits until the client has room. */
  readonly #ready: Queue<readonly [RunningCall, unknown]> = new Queue();
  readonly #readyExpress: Queue<readonly [RunningCall, unknown]> = new Queue();
  #isVisit = false;
  #isHolding = false;
  #isPaused = false;
  #resumeAt: number = Number.POSITIVE_INFINITY;
  #expressBytes = 0;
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
    spreader: Spreader,
    carrier: Carrier,
    access: Access,
    address: string,
    onClosed: () => void,
  ) {
    this.access = access;
    this.address = address;
    this.heardAt = gateway.host.clock.now();
    this.#gateway = gateway;
    this.#carrier = carrier;
    this.#spreader = spreader;
    const { clock } = gateway.host;
    this.#wire = new Wire(clock, carrier, {
      bytesMax: remoteLimits.callBytesMax,
      refuse: ({ number }, ms) => this.#refuse(number, kinds.busyConnection, ms),
    });
    this.#drain = new Drain(clock, this.#wire, (reason) => this.close(reason));
    this.draining = this.#drain.begun;
    this.#throttle = new Throttle(clock, gateway.limits);
    this.#expressThrottle = new Throttle(clock, gateway.limits);
    this.#readThrottle = new Throttle(clock, defaultLimits);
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
      bytes: () => {
        if (!this.hasGreeted) return;
        this.heardAt = this.#gateway.host.clock.now();
        this.#showLife(this.heardAt);
      },
      closed: () => this.close(),
    });
    this.access.ended?.addEventListener("abort", this.#onAccessEnded);
    if (this.access.ended?.aborted) this.#onAccessEnded();
  }

  charge(calls: number, bytes = 0): void {
    this.#throttle.chargeWork(calls, bytes);
    this.#expressThrottle.chargeWork(calls, 0);
  }

  countBatch(calls: number): void {
    if (calls > 1) this.#throttle.charge(calls - 1, 0);
  }

  suggestMove(clients: number): void {
    this.#wire.tell({ kind: kinds.move, number: 0, value: encode(clients) });
  }

  get #waiting(): number {
    return this.#express.size + this.#others.size;
  }

  #queueOf({ isExpress }: RunningCall): FairQueue<RunningCall> {
    return isExpress ? this.#express : this.#others;
  }

  get #hasWork(): boolean {
    return this.#frames.size + this.#waiting + this.#ready.size + this.#readyExpress.size > 0;
  }

  /** Serves urgent calls, reads frames, and serves the other calls, for as long as the client has room and is within its rates. */
  #work(): void {
    if (this.#isWorking) return;
    const { host, turns } = this.#gateway;
    this.#isWorking = true;
    let now = host.clock.now();
    while (this.#hasWork && !this.closed.aborted) {
      const expressAt = this.#expressAt(now);
      const readAt = this.#readAt(now);
      const isUnread = this.#carrier.bufferedBytes > pauseBytes;
      // A client that reads nothing counts as silent.
      if (!isUnread && (this.#frames.size > 0 || this.#wire.queuedBytes === 0)) this.heardAt = now;
      const at = isUnread ? now + recheckMs : Math.min(expressAt, readAt, this.#othersAt(now));
      if (at > now || !turns.take(this.access, this.#resume, now)) {
        this.#pause(now, at > now ? at : Number.POSITIVE_INFINITY);
        break;
      }
      if (expressAt <= now) this.#serve(this.#readyExpress, this.#express.next(now), now);
      else if (readAt <= now) this.#read(this.#frames.take()!, now);
      else this.#serve(this.#ready, this.#others.next(now), now);
      now = turns.worked(now);
    }
    this.#isWorking = false;
    if (!this.closed.aborted) this.#pushBack();
    this.#drain.check();
  }

  #expressAt(now: number): number {
    const next = this.#express.next(now);
    if (this.#readyExpress.size === 0 && !next) return Number.POSITIVE_INFINITY;
    const hasRoom =
      this.#readyExpress.size > 0 || this.#expressBytes < expressBytesMax || this.#hasRoom(next!);
    return hasRoom && this.#wire.queuedSideBytes <= pauseBytes
      ? this.#expressThrottle.resumeAt
      : now + recheckMs;
  }

  #readAt(now: number): number {
    if (this.#frames.size === 0) return Number.POSITIVE_INFINITY;
    return this.#isFull ? now + recheckMs : this.#readThrottle.resumeAt;
  }

  /** A paced client stops by itself, and its receipts must still be read. */
  get #isFull(): boolean {
    return this.#waitingBytes > (this.#wire.isPaced ? pauseBytes : holdBytes);
  }

  #othersAt(now: number): number {
    const next = this.#others.next(now);
    if (this.#ready.size === 0 && !next) return Number.POSITIVE_INFINITY;
    const hasRoom = this.#ready.size > 0 || this.#hasRoom(next!);
    if (!hasRoom || this.#wire.queuedBytes > pauseBytes) return now + recheckMs;
    return this.draining.aborted ? now : this.#throttle.resumeAt;
  }

  /** Whether there is memory for the next call. A busy connection leaves room for the others of its token. */
  #hasRoom({ value }: RunningCall): boolean {
    const running = this.#runningBytes;
    const next = value!.length;
    if (running + next <= smallBytes) return true;
    return running <= pauseBytes && this.#callMemory.hasRoom(next, running > smallBytes);
  }

  /** Stops the client while too much waits here, and lets it continue afterward. */
  #pushBack(): void {
    const isHolding = this.#wire.isPaced && this.#waitingBytes > holdBytes;
    if (isHolding !== this.#isHolding && !this.draining.aborted)
      this.#wire.tell({ kind: kinds.hold, number: Number(isHolding) });
    this.#isHolding = isHolding;
    if (this.#isPaused === (this.#frames.size > 0 || this.#isFull)) return;
    this.#isPaused = !this.#isPaused;
    this.#carrier.pause(this.#isPaused);
  }

  readonly #resume = (): void => {
    this.#cancelPause?.();
    this.#resumeAt = Number.POSITIVE_INFINITY;
    this.#work();
  };

  #pause(now: number, until: number): void {
    const at = Math.min(until, now + signOfLifeMs);
    if (at >= this.#resumeAt) return;
    this.#gateway.counts.throttled++;
    this.#cancelPause?.();
    this.#resumeAt = at;
    this.#cancelPause = this.#gateway.host.clock.wake(at, this.#resume);
    this.#showLife(now);
  }

  #showLife(now: number): void {
    if (now - this.#signedAt < signOfLifeMs / 2 || this.#carrier.bufferedBytes > 0) return;
    this.#signedAt = now;
    this.#wire.tell({ kind: kinds.result, number: 0, value: nothing });
  }

  /** Continues a call that is ready, or else begins the next one. */
  #serve(ready: Queue<readonly [RunningCall, unknown]>, next: RunningCall | undefined, now: number): void {
    const step = ready.size > 0 ? ready.take() : undefined;
    if (step) return this.#continue(step[0], step[1], now);
    const call = next!;
    const value = call.value!;
    call.value = undefined;
    this.#waitingBytes -= call.cost;
    this.#queueOf(call).take(call, now);
    this.#queueOf(call).completed(0, now);
    this.#count(call, 1, value.length);
    call.timeoutMs = Math.max(0, Math.round(call.deadline - now));
    this.#continue(call, () => this.#begin(call, value), now);
  }

  #count({ isExpress }: RunningCall, calls: number, bytes: number): void {
    this.#throttle.charge(calls, bytes);
    if (isExpress) this.#expressThrottle.charge(calls, bytes);
  }

  #read(frame: Uint8Array, now: number): void {
    if (this.#isVisit) {
      this.#isVisit = false;
      this.#spreader.add(this);
      // Several nodes may have sent too many clients here at once.
      this.#spreader.start();
    }
    try {
      const messages = messagesIn(frame);
      if (messages.length === 0) throw new RangeError();
      const mustWait = this.#waiting > 0;
      for (const one of messages) {
        if (this.closed.aborted) return;
        const whole = this.#wire.receive(one);
        if (whole === undefined || whole.kind === kinds.cancel) this.#readThrottle.charge(1, 0);
        if (whole === undefined) continue;
        // A short call must not keep a large frame in memory.
        const isCopied = mustWait && 2 * whole.value.length < frame.length;
        this.#onMessage(isCopied ? { ...whole, value: Buffer.from(whole.value) } : whole, now);
      }
    } catch (error) {
      this.#gateway.counts.dropped++;
      this.close(
        error instanceof OptionError ? error : new OptionError("The client's message is malformed."),
      );
    }
  }

  /** Throws if the client breaks the protocol. */
  #onMessage(message: Required<Message>, now: number): void {
    const { kind, number, value } = message;
    if (kind === kinds.cancel) return this.#cancel(number, now);
    if (kind === kinds.move) {
      this.#spreader.noteMove(this);
      return this.close();
    }
    const isCall = kind === kinds.call || kind === kinds.urgentCall || kind === kinds.readingCall;
    if (!isCall || this.#running.has(number) || this.#wire.isQueued(number)) throw new RangeError();
    if (!this.hasGreeted) {
      const [, hello] = decoded("The greeting", value).value as readonly unknown[];
      return this.#wire.tell({ kind: kinds.result, number, value: encode(this.#greet(hello as Hello)) });
    }
    if (number === ownCall) return this.#pong();
    const call = new RunningCall(this, message, now);
    if (kind === kinds.urgentCall) call.limitMs = Number.POSITIVE_INFINITY;
    this.#running.set(number, call);
    this.#drain.add(call);
    this.#waitingBytes += call.cost;
    this.#queueOf(call).add(call, now);
  }

  #pong(): void {
    this.#readThrottle.charge(1, 0);
    this.#wire.tell({ kind: kinds.result, number: ownCall, value: nothing });
  }

  #cancel(number: number, now: number): void {
    const call = this.#running.get(number);
    call?.abort();
    this.#wire.withdraw(number, true);
    if (!call || !this.#queueOf(call).delete(call)) return;
    if (hasExpired(call, now)) this.#others.missed(call, now);
    this.#waitingBytes -= call.cost;
    this.#forget(call);
  }

  #refuse(number: number, kind: Message["kind"], waitedMs: number): void {
    this.#gateway.counts.errors++;
    this.#wire.tell({ kind, number, timeoutMs: waitedMs });
  }

  #greet({ version, name, isLocal, isVisit, lost, pass }: Hello): Welcome {
    const { host, marks } = this.#gateway;
    if (typeof name !== "string" || !/^[a-z0-9]{1,32}$/.test(name)) throw new RangeError();
    if (version === 1) {
      this.#gateway.note1xClient(this);
      throw refusalOf1xClient(host.id);
    }
    if (version !== protocolVersion)
      throw new UnsupportedError(
        `Node ${host.id} does not know this client's protocol. Upgrade the nodes first.`,
      );
    const identity = identify(this.#gateway, this.access, { name, pass });
    this.id = identity.id;
    this.#wire.isPaced = !isLocal;
    this.#isVisit = this.#wire.isPaced && isVisit === true;
    if (this.#wire.isPaced && !this.#isVisit) this.#spreader.add(this);
    if (lost !== undefined && lost !== host.id) this.#spreader.start();
    return {
      ...identity,
      node: host.id,
      cluster: marks,
      clients: this.#spreader.claimed,
      features: featureNames,
    };
  }

  #begin(call: RunningCall, bytes: Uint8Array): unknown {
    const { host, counts } = this.#gateway;
    const { value, cost } = decoded("The call", bytes);
    const [name, argument, limitMs, isRenewed] = Array.isArray(value) ? value : [];
    if (typeof name !== "string") throw new OptionError("The call is malformed.");
    if (name === "ping") return null;
    counts.calls++;
    call.limitTo(limitMs, isRenewed === true);
    call.bytes = cost;
    call.countIn(this.#callMemory);
    this.#runningBytes += cost;
    if (call.isExpress) this.#expressBytes += cost;
    if (this.#running.size - this.#waiting > remoteLimits.callsMax + remoteLimits.pollsMax) throw tooMany();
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
      throw new UnsupportedError(
        `Node ${this.#gateway.host.id} has no method ${name.slice(0, 100)}. Upgrade the nodes first.`,
      );
    if (method.isPoll) {
      call.isPoll = true;
      if (!method.isDrained?.(argument)) this.#drain.ignore(call);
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
      if (this.#running.size - this.#waiting - this.#polls > remoteLimits.callsMax) throw tooMany();
    }
    return method.run(argument, call);
  }

  /** Takes a call's next step, which is a function, or sends its result. */
  #continue(call: RunningCall, next: unknown, now: number): void {
    try {
      let result = next;
      while (typeof result === "function" && !call.isAborted) result = result();
      if (result instanceof Promise) {
        const resume = (later: unknown): void => {
          if (this.closed.aborted) return;
          (call.isExpress ? this.#readyExpress : this.#ready).add([call, later]);
          this.#work();
        };
        return void result.then(resume, (error: unknown) => this.#fail(call, error));
      }
      if (!call.isAborted) this.#answer(kinds.result, call, result, now);
      this.#forget(call);
    } catch (error) {
      this.#fail(call, error);
    }
  }

  #fail(call: RunningCall, error: unknown): void {
    this.#forget(call);
    if (call.isAborted) return this.#drain.check();
    this.#gateway.counts.errors++;
    // Another node can still run the call.
    if (error instanceof DiskError) this.close(error);
    else if (error instanceof StoppedError) this.drain(error, drainMs);
    else this.#answer(kinds.error, call, sentError(error), this.#gateway.host.clock.now());
    this.#drain.check();
  }

  #forget(call: RunningCall): void {
    const { number, isPoll, bytes } = call;
    call.countIn(undefined);
    this.#running.delete(number);
    this.#drain.ended(call);
    if (call.isExpress) this.#expressBytes -= bytes;
    this.#polls -= Number(isPoll);
    if (isPoll) this.#pollBytes -= bytes;
    else this.#runningBytes -= bytes;
  }

  #answer(kind: Message["kind"], call: RunningCall, result: unknown, now: number): void {
    const value = encodePooled(result);
    const isSide = value.length <= shortBytes;
    const lane = call.kind === kinds.urgentCall ? "urgent" : isSide ? "side" : "main";
    const read = call.kind === kinds.readingCall ? call : undefined;
    this.#count(call, 0, value.length);
    this.#wire.send({ kind, number: call.number, value, lane, read }, now);
  }

  /** Closes the connection once the client's changes have their answers, or after `timeoutMs`. */
  drain(reason: Error, timeoutMs: number): void {
    if (this.closed.aborted || this.#gateway.host.failed?.aborted) return this.close(reason);
    this.#drain.begin(reason, timeoutMs);
    this.#work();
  }

  /** Tells the client the reason, if there is one. */
  close(reason?: Error): void {
    if (this.closed.aborted) return;
    if (reason) this.#wire.tell({ kind: kinds.error, number: 0, value: encode(sentError(reason)) });
    this.#wire.flush();
    this.#spreader.remove(this);
    this.#carrier.close();
    this.#drain.stop();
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
