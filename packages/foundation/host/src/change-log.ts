import type { Cancel, Clock, Log, LogFields } from "@coterie/node-kit";

/** How many groups get lines of their own when many have the same event. */
const namedMax = 3;
/** How many of the other groups a summary lists. */
const listedMax = 10;
const summaryMs = 2_000;

/** One kind of event, while groups keep having it. */
interface Burst {
  readonly named: Set<string>;
  /** The latest line of each other group. */
  readonly held: Map<string, readonly [text: string, fields: LogFields]>;
  cancel: Cancel;
}

/** Writes the host's `info` lines. A failed node changes the leader of many groups at once, so their lines are summed up. */
export class ChangeLog implements Disposable {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #bursts: Map<string, Burst> = new Map();

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  write(text: string, fields: LogFields = {}): void {
    const { event, group } = fields;
    if (typeof event === "string" && typeof group === "string") {
      const { named, held } = this.#burstOf(event);
      if (named.size < namedMax) named.add(group);
      if (!named.has(group)) {
        held.delete(group);
        return void held.set(group, [text, fields]);
      }
    }
    this.#log.write("info", text, fields);
  }

  #burstOf(event: string): Burst {
    const burst = this.#bursts.get(event) ?? {
      named: new Set(),
      held: new Map(),
      cancel: this.#later(event),
    };
    this.#bursts.set(event, burst);
    return burst;
  }

  #later(event: string): Cancel {
    return this.#clock.wake(this.#clock.now() + summaryMs, () => {
      const burst = this.#bursts.get(event)!;
      if (burst.held.size === 0) return void this.#bursts.delete(event);
      burst.cancel = this.#later(event);
      this.#flush(burst);
    });
  }

  #flush({ held }: Burst): void {
    const lines = [...held.values()];
    const groups = [...held.keys()];
    held.clear();
    if (lines.length <= namedMax) {
      for (const [text, fields] of lines) this.#log.write("info", text, fields);
      return;
    }
    const [text, fields] = lines.at(-1)!;
    const others = groups.length - 1;
    const listed = `${groups.slice(0, Math.min(others, listedMax)).join(", ")}${others > listedMax ? ", …" : ""}`;
    this.#log.write("info", `${text} ${others} more groups had the same kind of change: ${listed}`, {
      ...fields,
      groups: groups.length,
    });
  }

  [Symbol.dispose](): void {
    for (const burst of this.#bursts.values()) {
      burst.cancel();
      this.#flush(burst);
    }
    this.#bursts.clear();
  }
}
