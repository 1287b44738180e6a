import { type Random, seededRandom } from "@coterie/node-kit";

/** Draws a value, or returns undefined if it has none to offer in the current state. A pair adds a weight. Default: 1. */
export type Choice<Value> = (() => Value | undefined) | readonly [number, () => Value | undefined];

/** One sequence of commands of `checkStateMachine`. The functions need no `this`. */
export interface CheckRun<Settings = undefined> {
  /** What `settings` drew for this sequence. */
  readonly settings: Settings;
  /** Notes that the sequence is in one of the `situations`, unless `isReached` is given, and is false or undefined. */
  readonly reach: (situation: string, isReached?: boolean | undefined) => void;
  /** Whether this sequence uses a command or an option. The answer for a name is drawn once per sequence. */
  readonly uses: (name: string) => boolean;
  /** Calls one of the generators. Each sequence leaves out some names and favors some, unless no other name offers a value. */
  readonly oneOf: <Value>(choices: Readonly<Record<string, Choice<Value>>>) => Value;
  /** Draws one of the items, or undefined from an empty list. */
  readonly pick: <Item>(items: readonly Item[]) => Item | undefined;
  readonly isLikely: (probability: number) => boolean;
  /** Draws an integer. Both limits are included. */
  readonly between: (min: number, max: number) => number;
}

/** A run, and the means to repeat its draws when a failed sequence is shortened. */
export interface SeededRun<Settings> extends CheckRun<Settings> {
  reseed(seed: number): Random;
}

/** Rare states are often reached only if some commands are absent for a long time. This is known as swarm testing. */
const factors = [0, 0, 1, 1, 1, 1, 4];

export function createRun<Settings>(
  seed: number,
  settings: Settings,
  reach: CheckRun["reach"],
): SeededRun<Settings> {
  let random = seededRandom(seed);
  const known = new Map<string, number>();
  const factorOf = (name: string): number => {
    if (!known.has(name))
      known.set(name, factors[seededRandom(`${seed} ${name}`).between(0, factors.length - 1)] as number);
    return known.get(name) as number;
  };
  return {
    settings,
    reach,
    uses: (name) => factorOf(name) > 0,
    oneOf(choices) {
      const drawn = Object.entries(choices).map(([name, choice]) => {
        if (typeof choice !== "function" && !Array.isArray(choice))
          throw new TypeError(`oneOf: make ${name} a function that returns the value`);
        const [weight, generate] = typeof choice === "function" ? [1, choice] : choice;
        // Sorting by exponential delays gives a weighted order.
        return { generate, delay: -Math.log(1 - random.float()) / (weight * (factorOf(name) || 1e-9)) };
      });
      for (const { generate } of drawn.sort((a, b) => a.delay - b.delay)) {
        const value = generate();
        if (value !== undefined) return value;
      }
      throw new Error(
        `none of ${Object.keys(choices).join(", ")} drew a value: add a choice that always does`,
      );
    },
    pick: (items) => (items.length === 0 ? undefined : items[random.between(0, items.length - 1)]),
    isLikely: (probability) => random.float() < probability,
    between: (min, max) => random.between(min, max),
    reseed(next) {
      random = seededRandom(next);
      return random;
    },
  };
}
