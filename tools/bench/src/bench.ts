/** Runs one round of one contender, and returns its figure in the row's unit. */
export type Contender = () => number | Promise<number>;

/** Whether a higher or a lower figure is better. */
export type Better = "higher" | "lower";

/** A figure that needs no contenders, such as a comparison with a theoretical value. */
export interface Figure {
  readonly case: string;
  readonly unit: string;
  readonly better: Better;
  readonly ours: number;
  /** `undefined` for a peer that could not be installed or that failed. */
  readonly peers?: Readonly<Record<string, number | undefined>>;
  /** The target for the ratio to the best peer. */
  readonly target?: number | undefined;
}

/** One case of a suite. */
export interface Comparison extends Omit<Figure, "ours" | "peers"> {
  readonly ours: Contender;
  /** The peers by name. A peer that could not be installed is `undefined`, and is marked in the table. */
  readonly peers: Readonly<Record<string, Contender | undefined>>;
  /** Contenders that get a column like a peer, but do not count for the ratio, such as another setup of our package. */
  readonly others?: Readonly<Record<string, Contender | undefined>>;
  /** The number of rounds. Default: 5. */
  readonly rounds?: number;
}

/** Each contender's figure in each round. A contender that is missing or has failed has no figures. */
export interface Rounds extends Omit<Figure, "ours" | "peers"> {
  readonly ours: readonly number[];
  readonly peers: Readonly<Record<string, readonly number[]>>;
  readonly others: Readonly<Record<string, readonly number[]>>;
}

/** One row of the result. */
export interface Row extends Figure {
  readonly suite: string;
  readonly peers: Readonly<Record<string, number | undefined>>;
  /** The ratio of our figure to the best peer's figure. Above 1, our package is better. `undefined` without a peer. */
  readonly ratio: number | undefined;
  /** Each contender's figure in each round, which shows the noise. Missing if the row was only reported. */
  readonly rounds?: Readonly<Record<string, readonly number[]>>;
}

/** The functions that a suite can use. */
export interface Bench {
  /** The arguments after the suite's name on the command line. */
  readonly args: readonly string[];
  /**
   * Loads an installed peer, as `import(name)` does: the exports of a CommonJS package are in `default`. If the peer cannot be
   * installed or loaded, adds a note above the table and resolves with `undefined`.
   */
  // biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
  peer<T = any>(name: string): Promise<T | undefined>;
  /** Absolute path of the peers' `node_modules`, for suites that start processes of their own. */
  readonly peersFolder: string;
  /** Runs all contenders interleaved, in a new random order each round, and reports the medians. */
  compare(comparison: Comparison): Promise<Row>;
  /** Reports the medians of rounds that the suite has run itself. */
  reportRounds(rounds: Rounds): Row;
  /** Reports a figure that was measured or computed elsewhere. */
  report(figure: Figure): void;
  /** Prints a note above the table, such as a description of the machine. */
  note(text: string): void;
}

/** The exports of a file `bench/NAME.bench.ts`. */
export interface Suite {
  /** The exact version of each npm package to compare with; `{}` if there are none. */
  readonly peers: Readonly<Record<string, string>>;
  run(bench: Bench): Promise<void>;
}
