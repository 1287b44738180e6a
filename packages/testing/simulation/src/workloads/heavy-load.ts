import type { Wait } from "@coterie/ports";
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
}

/**
 * Writes to a healthy cluster, which must slow down only in proportion to its links. Resolves with what is wrong, or undefined.
 * Beyond round trips of 500 ms or below 1 Mbit/s, writes only have to make progress. Call it while the world runs.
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
/** The same for a burst that crosses three links, as that of a client does. */
const usedShareOfFarBurst = 0.5;
const recoveryMs = 5_000;
/** The extra time for links on which writes only have to make progress. */
const graceMs = 20_000;

class Callers {
  readonly #world: Pick<World<unknown>, "now" | "at">;
  readonly #load: HeavyLoad;
  /** How long one value occupies a link. */
  readonly #valueMs: number;
  /** How long a single write takes at best. */
  readonly #bestMs: number;
  readonly #needsOnlyProgress: boolean;
  #written = 0;
  #error = "none";

  constructor(world: Pick<World<unknown>, "now" | "at">, load: HeavyLoad) {
    this.#world = world;
    this.#load = load;
    this.#valueMs = load.valueBytes / load.bytesPerMs;
    this.#bestMs = load.hops * (this.#valueMs + load.roundTripMs);
    this.#needsOnlyProgress = load.roundTripMs > 500 || load.bytesPerMs < 125;
  }

  async writeOne(): Promise<string | undefined> {
    const { hops, roundTripMs } = this.#load;
    // Each hop may have to open a connection, and to widen its window.
    const expectedMs = Math.ceil(1.2 * this.#bestMs + 12 * hops * roundTripMs + 500);
    const timeoutMs = expectedMs + (this.#needsOnlyProgress ? graceMs : 0);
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
    const wrong = await this.#checkRate(15_000, everyMs);
    isOver = true;
    await Promise.all(callers);
    return wrong;
  }

  async burst(): Promise<string | undefined> {
    const earlier = await this.#offer(0.4, 5_000);
    const rate = this.#sleep(10_000).then(() => this.#checkRate(10_000, this.#valueMs));
    earlier.push(...(await this.#offer(5, 20_000)));
    if (this.#needsOnlyProgress) {
      await Promise.all(earlier);
      return (await rate) ?? this.writeOne();
    }
    earlier.push(...(await this.#offer(0.4, recoveryMs + 3 * this.#bestMs)));
    const times = await Promise.all(await this.#offer(0.4, 5_000));
    await Promise.all(earlier);
    const normalMs = Math.ceil(2 * this.#bestMs + 500);
    const late = times.filter((ms) => ms > normalMs).length;
    if (late <= times.length / 10) return rate;
    return `after the burst, ${late} of ${times.length} writes failed or took more than ${normalMs} ms; the last error: ${this.#error}`;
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
    const share = this.#load.kind === "burst" && this.#load.hops >= 3 ? usedShareOfFarBurst : usedShare;
    if (written >= Math.floor(share * possible) || (this.#needsOnlyProgress && written > 0)) return undefined;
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
