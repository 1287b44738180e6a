import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { median } from "@coterie/bench";
import type { Deliveries } from "./fixture.ts";
import type { Filled } from "./limits.ts";

export interface Cost {
  readonly operation: string;
  readonly smallUs: number;
  readonly largeUs: number;
}

/** Makes one call. Each call gets a new number, from which it derives its key. */
export type Call = (at: number) => unknown;

export interface Age {
  readonly calls: number;
  readonly earlyUs: number;
  readonly lateUs: number;
  /** How much the heap has grown from the first half of the calls beyond the limit to the second. */
  readonly growthBytes: number;
  readonly bytesPerCall: number;
}

export interface Burst {
  readonly calls: number;
  readonly cpuMs: number;
  /** The heap that the waiting calls take. */
  readonly bytes: number;
  /** The number of errors, by their code. */
  readonly refused: Readonly<Record<string, number>>;
  readonly dropped: number;
  readonly lost: number;
}

export interface Result {
  readonly age?: Age;
  readonly bursts?: readonly [Burst, Burst];
  readonly costs?: readonly Cost[];
  readonly filled?: Filled;
  readonly warning?: string;
  readonly failure?: string;
  readonly cpuMs?: number;
}

const HEAP_SAMPLES = 10;
const CONCURRENT_CALLS = 100;
const AGE_CPU_MS_MAX = 45_000;

export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function heapBytes(): number {
  gc!();
  return process.memoryUsage().heapUsed;
}

export class Meter {
  readonly #call: Call;
  readonly #deliveries: Deliveries;
  #next = 0;

  constructor(call: Call, deliveries: Deliveries) {
    this.#call = call;
    this.#deliveries = deliveries;
  }

  /** Ages the subject, and then lets it take turns with a young one, so that the machine's varying speed affects both alike. */
  async age(
    {
      calls,
      limit = calls / 3,
      expiryMs,
    }: { readonly calls: number; readonly limit?: number; readonly expiryMs?: number },
    startYoung: () => Promise<Meter>,
  ): Promise<Age> {
    const heaps: number[] = [];
    await this.#microseconds(limit);
    const [first, size] = [this.#next, (calls - limit) / HEAP_SAMPLES];
    while (heaps.length < HEAP_SAMPLES && (heaps.length < 2 || cpuMs() < AGE_CPU_MS_MAX)) {
      await this.#microseconds(size);
      if (expiryMs) await sleep(expiryMs);
      heaps.push(heapBytes());
    }
    // A log or a cache grows and shrinks in cycles, so the lowest points are compared.
    const half = Math.floor(heaps.length / 2);
    const growthBytes = Math.min(...heaps.slice(-half)) - Math.min(...heaps.slice(0, half));
    const bytesPerCall = growthBytes / ((this.#next - first) / 2);

    const young = await startYoung();
    const turn = this.#next / 80;
    const [early, late]: [number[], number[]] = [[], []];
    await young.#microseconds(4 * turn);
    for (let turns = 0; turns < 9; turns++) {
      early.push(await young.#microseconds(turn));
      late.push(await this.#microseconds(turn));
    }
    return { calls: this.#next, earlyUs: median(early), lateUs: median(late), growthBytes, bytesPerCall };
  }

  async bursts(): Promise<[Burst, Burst]> {
    await this.#batch();
    return [await this.#typicalBurst(1_000), await this.#typicalBurst(10_000)];
  }

  /** Makes at least this many calls, and returns the CPU time of one. */
  async #microseconds(calls: number): Promise<number> {
    const [start, first] = [cpuMs(), this.#next];
    while (this.#next < first + calls) await this.#batch();
    return (1_000 * (cpuMs() - start)) / (this.#next - first);
  }

  async #batch(): Promise<void> {
    const { arrived } = this.#deliveries;
    const waiting: unknown[] = [];
    for (let made = 0; made < CONCURRENT_CALLS; made++) {
      const result = this.#call(this.#next++);
      if (result instanceof Promise) waiting.push(result);
    }
    await Promise.all(waiting);
    if (!this.#deliveries.isUsed) return nextTurn();
    if (!(await this.#arrival(arrived + CONCURRENT_CALLS, 10_000)))
      throw new Error(`A message was lost without a burst, after ${this.#next} calls.`);
  }

  /** Resolves with false if the count of arrived messages is still too low after the time. */
  async #arrival(count: number, timeoutMs: number): Promise<boolean> {
    const deliveries = this.#deliveries;
    if (deliveries.arrived >= count) return nextTurn(true);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const timer = setTimeout(resolve, timeoutMs, false);
    deliveries.onArrival = () => void (deliveries.arrived >= count && resolve(true));
    return promise.finally(() => clearTimeout(timer));
  }

  /** Takes the medians of three bursts if they are short, because one may include a snapshot. A loss in any of them counts. */
  async #typicalBurst(calls: number): Promise<Burst> {
    const all = [await this.#burst(calls)];
    if (all[0]!.cpuMs < 500) all.push(await this.#burst(calls), await this.#burst(calls));
    return {
      ...all.reduce((worst, burst) => (burst.lost > worst.lost ? burst : worst)),
      cpuMs: median(all.map((burst) => burst.cpuMs)),
      bytes: median(all.map((burst) => burst.bytes)),
    };
  }

  async #burst(calls: number): Promise<Burst> {
    const deliveries = this.#deliveries;
    const before = { arrived: deliveries.arrived, dropped: deliveries.dropped, bytes: heapBytes() };
    const refused: Record<string, number> = {};
    let accepted = 0;
    const attempt = async (): Promise<void> => {
      try {
        await this.#call(this.#next++);
        accepted++;
      } catch (error) {
        const { code } = error as { code?: unknown };
        if (typeof code !== "string") throw error;
        refused[code] = (refused[code] ?? 0) + 1;
      }
    };
    const start = cpuMs();
    const ended = Promise.all(Array.from({ length: calls }, attempt));
    // Lets the calls run until they wait for a disk or a socket.
    for (let turn = 0; turn < 20; turn++) await undefined;
    const paused = cpuMs();
    const bytes = heapBytes() - before.bytes;
    const collectionMs = cpuMs() - paused;
    await ended;

    const dropped = (): number => deliveries.dropped - before.dropped;
    const due = (): number => before.arrived + accepted - dropped();
    // A receiver learns of a loss only from the next message, so a pause is followed by one more call.
    for (let pauses = 0; deliveries.isUsed && pauses < 3;) {
      const { arrived } = deliveries;
      if (await this.#arrival(due(), 500)) break;
      if (deliveries.arrived > arrived) continue;
      pauses++;
      await attempt();
      await this.#arrival(due(), 500);
    }
    const lost = deliveries.isUsed ? Math.max(0, due() - deliveries.arrived) : 0;
    return { calls, cpuMs: cpuMs() - start - collectionMs, bytes, refused, dropped: dropped(), lost };
  }
}
