import type { Random } from "../random.ts";
import type { Host } from "./host.ts";

/** One use of a part, such as a map or a server, from its opening to its closing. */
export interface Opening {
  /** How often the part was opened on this host before. */
  readonly number: number;
  /** Each opening has its own stream, and so its own forks. The first opening has `host.random`. */
  readonly random: Random;
  /** The highest number that an earlier opening has passed to `end`, or 0. */
  readonly last: number;
  /** Tells later openings the highest number that this one has used. Only needed for numbers that must increase. */
  end(last: number): void;
}

interface Part {
  openings: number;
  last: number;
}

/** The key is the host's random stream, because wrappers of a host share it. */
const partsByHost: WeakMap<Random, Map<string, Part>> = new WeakMap();

/**
 * Call this each time a part is opened, and build the part's ids from the result. `host.epoch` and the forks of `host.random`
 * stay the same while the host runs. With only those, a part that is closed and opened again would repeat its ids.
 */
export function nextOpening(host: Pick<Host, "random">, name: string): Opening {
  const parts = partsByHost.get(host.random) ?? new Map<string, Part>();
  const part = parts.get(name) ?? { openings: 0, last: 0 };
  partsByHost.set(host.random, parts.set(name, part));
  const number = part.openings++;
  return {
    number,
    random: number === 0 ? host.random : host.random.fork(`opening ${number} of ${name}`),
    last: part.last,
    end(last) {
      part.last = Math.max(part.last, last);
    },
  };
}
