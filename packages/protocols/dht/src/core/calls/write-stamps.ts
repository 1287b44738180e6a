import { createHybridClock, type HybridClock, hybridStamp } from "@coterie/clocks";
import type { Stamp } from "../../gen/dht.ts";
import type { TableCoreOptions } from "../table-core.ts";

/** A timestamp that is further ahead of this node's wall clock dates only the writes of its own key. */
const driftMaxMs = 60_000;

/** Issues the timestamps of a node's writes. None is issued twice. */
export class WriteStamps {
  readonly #options: Pick<TableCoreOptions, "writer" | "wall">;
  #clock: HybridClock;
  #writer: string;
  #writers = 0;

  constructor(options: Pick<TableCoreOptions, "clock" | "writer" | "wall">) {
    this.#options = options;
    this.#clock = options.clock;
    this.#writer = options.writer;
  }

  /** The current time, or a later one if that is needed to follow `earlier`. */
  now(earlier: Stamp | undefined): Stamp {
    if (this.#clock.aheadMs > driftMaxMs) {
      this.#clock = createHybridClock(this.#options, { driftMaxMs: Number.POSITIVE_INFINITY });
      this.#writer = this.#newWriter();
    }
    if (earlier && !this.#receive(earlier)) return this.after(earlier);
    const { wallMs, logical } = this.#clock.now();
    return { wallMs, logical, writer: this.#writer };
  }

  /** The time that directly follows `earlier`. */
  after(earlier: Stamp): Stamp {
    this.#receive(earlier);
    const next = earlier.logical + 1;
    return { wallMs: earlier.wallMs + (next >> 16), logical: next % 2 ** 16, writer: this.#newWriter() };
  }

  #receive({ wallMs, logical }: Stamp): boolean {
    const isNear = wallMs - this.#options.wall() <= driftMaxMs;
    if (isNear) this.#clock.receive(hybridStamp(wallMs, logical));
    return isNear;
  }

  /** For a time that may have been used before. An expiry is only found after "#" and digits, and no opening begins with 0. */
  #newWriter(): string {
    return `${this.#options.writer}#0${++this.#writers}`;
  }
}
