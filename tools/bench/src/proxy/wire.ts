import type { Socket } from "node:net";

export interface Shape {
  /** For each direction. Default: no limit. */
  readonly megabits?: number;
  /** Default: 0. */
  readonly roundTripMs?: number;
}

export const packetBytes = 1_500;
/** If a timer was late while packets waited, the wire makes up for this much time. */
const lateMsMax = 200;
/** The burst that an idle wire allows. */
const burstMs = 3;
/** Timers count whole milliseconds. For a shorter delay, the process sleeps in steps of this length. */
const stepMs = 0.1;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

interface Flow {
  readonly from: Socket;
  readonly to: Socket;
  queued: boolean;
}

/** One direction between two nodes. Its connections take turns, packet by packet, as with Linux's queues fq and fq_codel. */
export class Wire {
  readonly #shape: () => Shape;
  readonly #flows: Flow[] = [];
  /** Without a packet, the connection ends. */
  readonly #inFlight: { readonly at: number; readonly to: Socket; readonly packet?: Buffer }[] = [];
  #freeAt = 0;
  #idleSince: number | undefined = 0;
  #timer: Disposable | undefined;

  constructor(shape: () => Shape) {
    this.#shape = shape;
  }

  get delayMs(): number {
    return (this.#shape().roundTripMs ?? 0) / 2;
  }

  carry(from: Socket, to: Socket): void {
    const flow: Flow = { from, to, queued: false };
    const queue = (): void => {
      if (!flow.queued) this.#flows.push(flow);
      flow.queued = true;
      this.#serve();
    };
    from.on("readable", queue).on("close", () => {
      this.#inFlight.push({ at: performance.now() + this.delayMs, to });
      this.#serve();
    });
    to.on("drain", queue);
  }

  #serve(): void {
    const now = performance.now();
    this.#send(now);
    this.#deliver(now);
    const never = Number.POSITIVE_INFINITY;
    const at = Math.min(this.#flows.length > 0 ? this.#freeAt : never, this.#inFlight[0]?.at ?? never);
    this.#timer?.[Symbol.dispose]();
    this.#timer = at < never ? this.#serveAt(at) : undefined;
  }

  #serveAt(at: number): Disposable {
    if (this.delayMs === 0 || this.delayMs >= 1)
      return setTimeout(() => this.#serve(), Math.max(1, Math.ceil(at - performance.now())));
    return setImmediate(() => {
      this.#timer = undefined;
      Atomics.wait(sleeper, 0, 0, Math.min(stepMs, at - performance.now()));
      this.#serve();
    });
  }

  #send(now: number): void {
    const { megabits = Number.POSITIVE_INFINITY } = this.#shape();
    const at = now + this.delayMs;
    // Without a limit, no connection waits for its turn, and small packets would only cost CPU time.
    const bytesMax = Number.isFinite(megabits) ? packetBytes : Number.POSITIVE_INFINITY;
    // Time without packets is lost. The time that a late timer has cost is not.
    if (this.#idleSince !== undefined)
      this.#freeAt = Math.max(this.#freeAt, Math.min(now - burstMs, this.#freeAt + now - this.#idleSince));
    this.#freeAt = Math.max(this.#freeAt, now - lateMsMax);
    while (this.#freeAt <= now && this.#flows.length > 0) {
      const flow = this.#flows.shift()!;
      const { from, to } = flow;
      const packet = to.writableNeedDrain
        ? null
        : (from.read(Math.min(bytesMax, from.readableLength)) as Buffer | null);
      flow.queued = packet !== null;
      if (packet === null) continue;
      this.#inFlight.push({ at, to, packet });
      this.#freeAt += packet.length / (125 * megabits);
      this.#flows.push(flow);
    }
    this.#idleSince = this.#flows.length === 0 ? now : undefined;
  }

  #deliver(now: number): void {
    while (this.#inFlight.length > 0 && this.#inFlight[0]!.at <= now) {
      const { to, packet } = this.#inFlight.shift()!;
      if (!to.writableCorked) {
        to.cork();
        process.nextTick(() => to.uncork());
      }
      if (packet === undefined) to.destroySoon();
      else if (to.writable) to.write(packet);
    }
  }
}
