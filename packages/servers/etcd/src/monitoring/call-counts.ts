import { Histogram } from "@coterie/service-kit/internal/node";
import { type StatusName, statusNames } from "../grpc/status.ts";

const secondsBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

interface Counts {
  started: number;
  readonly handled: Map<StatusName, number>;
  readonly seconds: Histogram;
}

/** Counts and times calls, for etcd's metrics. */
export class CallCounts {
  readonly byPath: Map<string, Counts> = new Map();
  readonly #now: () => number;

  constructor(now: () => number = () => 0) {
    this.#now = now;
  }

  /** The counts of a call. They are reported from now on, so that a rate includes the first call. */
  of(path: string): Counts {
    let counts = this.byPath.get(path);
    if (counts === undefined) {
      counts = { started: 0, handled: new Map([["OK", 0]]), seconds: new Histogram(secondsBounds) };
      this.byPath.set(path, counts);
    }
    return counts;
  }

  /** Returns the time to pass to `end`. */
  begin(path: string): number {
    this.of(path).started++;
    return this.#now();
  }

  end(path: string, code: number, begun: number): void {
    const { handled, seconds } = this.of(path);
    const name = statusNames[code] ?? "Unknown";
    handled.set(name, (handled.get(name) ?? 0) + 1);
    seconds.observe((this.#now() - begun) / 1_000);
  }
}
