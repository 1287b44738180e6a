import type { Wait } from "@coterie/host";
import type { World } from "../world/world.ts";

/** More work than narrow links can carry at once. */
export interface HeavyLoad {
  /** `import`: 64 callers write as fast as they can. `burst`: five times the capacity for 20 seconds, with two retries. */
  readonly kind: "one value" | "import" | "burst";
  readonly valueBytes: number;
  /** The rate at which the links can carry values. */
  readonly bytesPerMs: number;
  readonly roundTripMs: number;
  /** How many links a value crosses, one after the other. */
  readonly hops: number;
  /** Writes one value. It is called outside all nodes, so use `world.on`. */
  write(wait: Wait): Promise<unknown>;
  /** Counts one of `heavyLoadExceptions`. Without it, the check makes no exception. */
  readonly except?: (name: string) => void;
}

/**
 * The `exceptions` of a suite that passes `except` to `checkHeavyLoad`.
 * @internal
 */
export const heavyLoadExceptions: Readonly<Record<string, string>> = {
  "slow-start-on-long-links":
    "At round trips of a second, a forwarded write takes seconds, and the windows need several such rounds to open. The load lasts 20 seconds longer, and must use the links in that time.",
};

/**
 * Writes to a healthy cluster, which must slow down only in proportion to its links. Resolves with what is wrong, or undefined.
 * Call it while the world runs.
 */
export function checkHeavyLoad(
  world: Pick<World<unknown>, "now" | "at">,
  load: HeavyLoad,
): Promise<string | undefined> {
  const callers = new Callers(world, load);
  if (load.kind === "one value") return callers.writeOne();
  return load.kind === "import" ? callers.import() : callers.burst();
}

const importers = 64;
/** The share of the capacity that successful writes must use. */
const usedShare = 0.7;
const recoveryMs = 5_000;
const longTripMs = 1_000;
const extensionMs = 20_000;

class Callers {
  readonly #world: Pick<World<unknown>, "now" | "at">;
  readonly #load: HeavyLoad;
  /** How long one value occupies a link. */
  readonly #valueMs: number;
  /** How long a single write takes at best. */
  readonly #bestMs: number;
  #written = 0;
  #error = "none";

  constructor(world: Pick<World<unknown>, "now" | "at">, load: HeavyLoad) {
    this.#world = world;
    this.#load = load;
    this.#valueMs = load.valueBytes / load.bytesPerMs;
    this.#bestMs = load.hops * (this.#valueMs + load.roundTripMs);
  }

  async writeOne(): Promise<string | undefined> {
    const { hops, roundTripMs } = this.#load;
    // Each hop may have to open a connection, and to widen its window.
    const timeoutMs = Math.ceil(1.2 * this.#bestMs + 12 * hops * roundTripMs + 500);
    return (await this.#write({ timeoutMs }))
      ? undefined
      : `one value was not written within ${timeoutMs} ms: ${this.#error}`;
  }

  async import(): Promise<string | undefined> {
    let isOver = false;
    const callers = Array.from({ length: importers }, async () => {
      while (!isOver) if (!(await this.#write())) await this.#sleep(500);
    });
    await this.#sleep(10_000);
    const everyMs = Math.max(this.#valueMs, (2 * this.#bestMs) / importers);
    let wrong = await this.#checkRate(15_000, everyMs);
    if (wrong && this.#exceptSlowStart()) wrong = await this.#checkRate(extensionMs, everyMs);
    isOver = true;
    await Promise.all(callers);
    return wrong;
  }

  async burst(): Promise<string | undefined> {
    const earlier = await this.#offer(0.4, 5_000);
    let rate = this.#sleep(10_000).then(() => this.#checkRate(10_000, this.#valueMs));
    earlier.push(...(await this.#offer(5, 20_000)));
    if ((await rate) && this.#exceptSlowStart()) {
      rate = this.#checkRate(extensionMs, this.#valueMs);
      earlier.push(...(await this.#offer(5, extensionMs)));
    }
    earlier.push(...(await this.#offer(0.4, recoveryMs + 3 * this.#bestMs)));
    const times = await Promise.all(await this.#offer(0.4, 5_000));
    await Promise.all(earlier);
    const normalMs = Math.ceil(2 * this.#bestMs + 500);
    const late = times.filter((ms) => ms > normalMs).length;
    if (late <= times.length / 10) return rate;
    return `after the burst, ${late} of ${times.length} writes failed or took more than ${normalMs} ms; the last error: ${this.#error}`;
  }

  /** Counts the exception if it applies, and returns whether it does. */
  #exceptSlowStart(): boolean {
    const { roundTripMs, hops, except } = this.#load;
    if (except === undefined || roundTripMs < longTripMs || hops === 1) return false;
    except("slow-start-on-long-links");
    return true;
  }

  /** Begins writes at a share of the capacity, without waiting for them. A write that fails takes an infinite time. */
  async #offer(share: number, forMs: number): Promise<Promise<number>[]> {
    const time = async (): Promise<number> => {
      const { now } = this.#world;
      for (let tries = 0; tries < 3; tries++) if (await this.#write()) return this.#world.now - now;
      return Number.POSITIVE_INFINITY;
    };
    const times: Promise<number>[] = [];
    for (const end = this.#world.now + forMs; this.#world.now < end; await this.#sleep(this.#valueMs / share))
      times.push(time());
    return times;
  }

  async #checkRate(forMs: number, everyMs: number): Promise<string | undefined> {
    const before = this.#written;
    await this.#sleep(forMs);
    const [written, possible] = [this.#written - before, Math.floor(forMs / everyMs)];
    if (written >= Math.floor(usedShare * possible)) return undefined;
    return `${written} writes succeeded in ${forMs} ms, although the links can carry ${possible}; the last error: ${this.#error}`;
  }

  async #write(wait: Wait = {}): Promise<boolean> {
    try {
      await this.#load.write(wait);
      this.#written++;
      return true;
    } catch (error) {
      this.#error = String(error);
      return false;
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.at(this.#world.now + ms, resolve));
  }
}
