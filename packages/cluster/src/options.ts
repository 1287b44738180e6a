import type { NodeId, OptionTable } from "@coterie/host";
import { ClusterOptionError } from "./errors.ts";

/** The sizes and delays by which a cluster gives and takes votes. All nodes should use the same. Durations in milliseconds. */
export interface VotingOptions {
  /** How many nodes vote once there are enough of them: 1, 3, 5 or 7. Default: 3. */
  readonly voters?: number;
  /** How long a node must be up before it gets a vote. Default: 10,000. */
  readonly steadyMs?: number;
  /** How long a voter must be down before another node gets its vote. Default: 60,000, which is longer than a restart. */
  readonly replaceAfterMs?: number;
}

/** What a node tells its operators. */
export interface ReportingOptions {
  /** The version of your program, for the console and `status()`. At most 64 characters. Default: none. */
  readonly version?: string;
  /** Gets a line for each decision about the members, with its reason. Default: `openCluster` prints it to standard error. */
  readonly log?: (line: string) => void;
}

export const reportingTable: OptionTable<ReportingOptions> = {
  version: {
    default: "",
    is: [(value) => typeof value === "string" && value.length <= 64, "be a text of at most 64 characters"],
  },
  log: { default: () => {} },
};

const isOddUpTo = (max: number) => (value: unknown) =>
  typeof value === "number" && value % 2 === 1 && value >= 1 && value <= max;

export const votingTable: OptionTable<VotingOptions> = {
  voters: { default: 3, is: [isOddUpTo(7), "be 1, 3, 5 or 7"] },
  steadyMs: { default: 10_000, min: 0 },
  replaceAfterMs: { default: 60_000, min: 1_000 },
};

const names = /^[A-Za-z0-9._-]{1,64}$/;

/** Checks a list of node ids. Throws `ClusterOptionError`. */
export function checkIds(what: string, ids: unknown): readonly NodeId[] {
  const isValid = Array.isArray(ids) && ids.every((id) => typeof id === "string" && names.test(id));
  if (isValid && new Set(ids).size === ids.length) return ids as readonly NodeId[];
  throw new ClusterOptionError(
    `${what} must be a list of different node ids, each of 1 to 64 letters, digits, dots, hyphens or underscores, not ${JSON.stringify(ids)}.`,
  );
}
