// Makes full garbage collections rare while large commands flow. Assumes the following of V8, as of version 14.6:
//
// - V8 collects the whole heap once the heap and the buffers outside it have together grown by an allowance. For a small heap,
//   that is about 8 MB. A log's commands outlive the minor collections, so a few dozen large ones use it up.
// - Buffers count by their net growth since the last collection. So freeing one buffer makes room for another.
// - A resizable buffer has its own pages, which take no memory until they are touched. Detaching it frees it at once.
//
// The credit is a stock of untouched buffers, which are freed as fast as commands allocate. Each refill causes one collection.
// If an assumption fails, only speed suffers, and a test of Raft that counts collections fails.
import { systemClock } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";

const pieceBytes = 2 * 2 ** 20;
/** This much garbage may wait for a collection. */
const creditBytes = 64 * 2 ** 20;
/** A flow lasts as long as each period brings `flowBytesMin`. */
const periodMs = 5_000;
const flowBytesMin = 16 * 2 ** 20;
/** A larger heap has a large allowance of its own, so refills would only add collections. */
const heapBytesMax = 64 * 2 ** 20;
/** A container with less memory cannot spare the credit. */
const memoryBytesMin = 512 * 2 ** 20;

function suitsThisProcess(): boolean {
  if (process.versions.bun || process.versions.deno) return false;
  const memoryBytes = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  // Most nodes never need this module, and loading it takes memory.
  const { used_heap_size: heapBytes } = process.getBuiltinModule("node:v8").getHeapStatistics();
  return memoryBytes >= memoryBytesMin && heapBytes <= heapBytesMax;
}

export class GcCredit {
  readonly #clock: Clock;
  readonly #isWorthwhile: () => boolean;
  readonly #pieces: ArrayBuffer[] = [];
  /** Allocated bytes for which no piece has been freed yet. */
  #owedBytes = 0;
  #periodBytes = 0;
  #isFlowing = false;
  #cancelPeriod: Cancel | undefined;

  constructor(clock: Clock, isWorthwhile: () => boolean) {
    this.#clock = clock;
    this.#isWorthwhile = isWorthwhile;
  }

  get bytes(): number {
    return this.#pieces.length * pieceBytes;
  }

  /** Makes room for buffers of this total size. */
  spend(bytes: number): void {
    if (this.#cancelPeriod === undefined) this.#beginPeriod();
    this.#periodBytes += bytes;
    this.#isFlowing ||= this.#periodBytes >= flowBytesMin;
    for (this.#owedBytes += bytes; this.#owedBytes >= pieceBytes; this.#owedBytes -= pieceBytes)
      if (this.#pieces.length > 0) this.#pieces.pop()!.transferToFixedLength(0);
      else if (this.#isFlowing && this.#isWorthwhile()) this.#refill();
  }

  /** Frees the credit and ends the timer. A further flow begins them again. */
  release(): void {
    this.#cancelPeriod?.();
    this.#cancelPeriod = undefined;
    this.#isFlowing = false;
    for (const piece of this.#pieces.splice(0)) piece.transferToFixedLength(0);
  }

  #refill(): void {
    try {
      while (this.bytes < creditBytes)
        this.#pieces.push(new ArrayBuffer(pieceBytes, { maxByteLength: pieceBytes }));
    } catch {
      // The process is short of address space, and can do without the credit.
      this.release();
    }
  }

  #beginPeriod(): void {
    this.#periodBytes = 0;
    this.#cancelPeriod = this.#clock.wake(this.#clock.now() + periodMs, () => {
      if (this.#periodBytes >= flowBytesMin) this.#beginPeriod();
      else this.release();
    });
  }
}

let shared: GcCredit | undefined;

/** All hosts of a thread share one heap, and so one credit. */
export function gcCredit(): GcCredit {
  shared ??= new GcCredit(systemClock({ keepAlive: false }), suitsThisProcess);
  return shared;
}
