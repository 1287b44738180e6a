import type { Log, LogFields } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";

/** How many groups get lines of their own when many have the same event. */
const namedMax = 3;
/** How many of the other groups a summary lists. */
const listedMax = 10;
const summaryMs = 2_000;

type Line = readonly [text: string, fields: LogFields];

/** One kind of event, while groups keep having it. */
interface Burst {
  readonly named: Set<string>;
  /** The latest line of each other group. */
  readonly held: Map<string, Line>;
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
      // Otherwise a held line about a lost leader could follow the line about the next one.
      const { named, held } = this.#burstOf(event === "leader-lost" ? "leader" : event);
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
    for (const lines of Map.groupBy(held.values(), ([, { event }]) => event).values())
      for (const [text, fields] of lines.length > namedMax ? [summaryOf(lines)] : lines)
        this.#log.write("info", text, fields);
    held.clear();
  }

  [Symbol.dispose](): void {
    for (const burst of this.#bursts.values()) {
      burst.cancel();
      this.#flush(burst);
    }
    this.#bursts.clear();
  }
}

function summaryOf(lines: readonly Line[]): Line {
  const [text, fields] = lines.at(-1)!;
  const others = lines.slice(0, -1).map(([, { group }]) => group);
  const listed = `${others.slice(0, listedMax).join(", ")}${others.length > listedMax ? ", …" : ""}`;
  return [
    `${text} ${others.length} more groups had the same kind of change: ${listed}`,
    { ...fields, groups: lines.length },
  ];
}
