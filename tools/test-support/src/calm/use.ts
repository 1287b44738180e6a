// The dimensions in which a calm world can be wider than three clients that await each call.

export interface Random {
  between(min: number, max: number): number;
}

export type Options = Readonly<Record<string, unknown>>;

/** Calls at a steady rate. They do not wait for each other. */
export interface Stream {
  readonly nodes: "one" | "all";
  /** The rate of all nodes together. */
  readonly perSecond: number;
  readonly forMs: number;
  /** The size of each call. Default: the world's `sizes`. */
  readonly bytes?: number;
}

/** Calls that one node makes in a single turn. */
export interface Burst {
  readonly calls: number;
  readonly bytes: number;
}

/** What one world has drawn. A dimension that is switched off is undefined. */
export interface Use {
  readonly callers?: Stream;
  /** How many calls a client makes at once, from one node and on one key. */
  readonly overlap?: number;
  readonly bursts?: Burst;
  /** The size of the clients' calls, in bytes. */
  readonly sizes?: number;
  /** Keys are ever new, and this many are live. Otherwise there are three keys. */
  readonly keys?: number;
  /** The most members. Several join or leave at once, down to one. */
  readonly members?: number;
  /** The longest time between the starts of new nodes, in ms. A node gets calls before the next one is up. */
  readonly starts?: number;
  /** How long the world stays idle at its end, in ms. Clients also call for a quarter of that time without a change. */
  readonly age?: number;
  /**
   * With `timeouts` and `aborts`, callers give up some calls early. With `retries`, a timeout is followed by the program's
   * `retry`. With `listeners`, the program's `open` adds listeners that call back.
   */
  readonly habits?: "timeouts" | "aborts" | "retries" | "listeners";
  /** The options for a node that starts now. An option that is missing has its default. */
  readonly options: Options;
  /** The suite's own dimensions. */
  readonly traits?: Options;
}

type Choices = {
  readonly [Name in Exclude<keyof Use, "options" | "traits">]?: readonly NonNullable<Use[Name]>[];
};
type OptionChoices = Readonly<Record<string, readonly unknown[]>>;

/** The dimensions that a suite opts into, each with the values to draw from. List only what the manual allows. */
export interface Dimensions extends Choices {
  /** Options that are the same on all nodes, and for the whole world. */
  readonly options?: OptionChoices;
  /** Options that a rolling restart changes. */
  readonly rollingOptions?: OptionChoices;
  /** Dimensions that only the suite understands. */
  readonly traits?: OptionChoices;
}

/** Switches about half of the dimensions and options on, because one kind of use can hide the faults of another. */
export function drawUse({ options, rollingOptions, traits, ...choices }: Dimensions, random: Random): Use {
  return {
    ...drawSome(choices, random),
    options: drawSome({ ...options, ...rollingOptions }, random),
    ...(traits && { traits: drawSome(traits, random) }),
  };
}

/** The same use after a rolling restart. */
export function redrawOptions(use: Use, { rollingOptions = {} }: Dimensions, random: Random): Use {
  const kept = Object.entries(use.options).filter(([name]) => !(name in rollingOptions));
  return { ...use, options: { ...Object.fromEntries(kept), ...drawSome(rollingOptions, random) } };
}

function drawSome(choices: OptionChoices, random: Random): Options {
  return Object.fromEntries(
    Object.entries(choices)
      .filter(() => random.between(0, 1) === 1)
      .map(([name, values]) => [name, values[random.between(0, values.length - 1)]]),
  );
}
