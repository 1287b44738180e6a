import { type LogOptions, limitsTable, optionsOf } from "@coterie/log-engine";
import { type Chosen, chooseOptions, type OptionTable, refuseUnknown } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import { OptionError } from "./errors.ts";
import type { Validator } from "./gen/bft.ts";

/** A member with a vote. */
export interface BftValidator {
  readonly id: NodeId;
  /** The public key from `createKeys`. */
  readonly publicKey: string;
  /** Voting power, a positive integer. Also determines how often the member proposes. Default: 1. */
  readonly power?: number;
}

/** The options that BFT adds to the common options of replicated logs. */
export interface BftRules {
  /** How long to wait for a proposal before voting nil. The timeout increases automatically if the group is slow. */
  readonly proposeTimeoutMs: number;
  /** How long to wait for more votes after a quorum has voted without reaching agreement. */
  readonly voteTimeoutMs: number;
  /** How much the timeouts increase with each additional round at the same height. */
  readonly roundTimeoutMs: number;
  /** Maximum size of an encoded command. */
  readonly commandBytesMax: number;
  /**
   * With `all`, members keep every block so that new members can verify the whole chain. With `needed`, members discard a
   * block once a snapshot covers it and all validators have received it. A new member must then start from a copy of another
   * member's data folder.
   */
  readonly history: "all" | "needed";
  /** Maximum size of a block. Must be at least 4 KiB larger than `commandBytesMax`. */
  readonly blockBytesMax: number;
}

export const bftTable: OptionTable<BftRules> = {
  proposeTimeoutMs: { default: 1_000 },
  voteTimeoutMs: { default: 500 },
  roundTimeoutMs: { default: 250 },
  commandBytesMax: { default: 1_048_576, min: 1, whole: true },
  history: { default: "all", oneOf: ["all", "needed"] },
  // The maximum is the transport's limit for one message, minus space for votes.
  blockBytesMax: { default: 2_097_152, max: 8_388_608, min: 1, whole: true },
};

/** Options of `createBft`, in milliseconds and bytes. All members must use the same options, except for `privateKey`. */
export interface BftOptions<Command, Result, Query, Answer>
  extends Omit<LogOptions<Command, Result, Query, Answer>, keyof BftRules | "divergence" | "acceptReplay">,
    Partial<BftRules> {
  /** The initial validators of the chain. Pass the same list at every start, even after validators have changed. */
  readonly validators: readonly BftValidator[];
  /** This member's private key, from `createKeys`. Must not be shared with any other member. */
  readonly privateKey: string;
  /**
   * The query with which the state machine selects validators. It returns a list of `BftValidator`, or an empty list for no
   * change. It runs after each block, and its result takes effect two blocks later. Default: always `validators`.
   */
  readonly elect?: Query | undefined;
}

const optionNames: Readonly<Record<keyof BftOptions<never, never, never, never>, unknown>> = {
  ...limitsTable,
  ...bftTable,
  validators: true,
  privateKey: true,
  elect: true,
  group: true,
  stateMachine: true,
  sessions: true,
  isMember: true,
};

/** Validates the options and adds defaults. Throws `OptionError`. */
export function chooseBftOptions(options: BftOptions<never, never, never, never>): Chosen<BftRules> {
  // Services that support any log also pass `voters`.
  refuseUnknown("createBft", options, { ...optionNames, voters: true }, OptionError);
  const chosen = chooseOptions("createBft", optionsOf(options, bftTable), bftTable, OptionError);
  if (chosen.blockBytesMax < chosen.commandBytesMax + 4_096)
    throw new OptionError("blockBytesMax must be at least 4,096 more than commandBytesMax.");
  if (!areValidators(options.validators))
    throw new OptionError(
      "validators must be a list of 1 to 200 { id, publicKey, power } with unique ids and keys, and with powers that are positive integers with a sum below 2^50.",
    );
  return chosen;
}

/** Each validator receives all votes, so a block would take seconds with more validators. */
export const validatorsMax = 200;
/** Limits the total voting power, so that sums and products of powers are exact. */
const totalMax = 2 ** 50;

export function areValidators(given: unknown): given is readonly BftValidator[] {
  if (!Array.isArray(given) || given.length === 0 || given.length > validatorsMax) return false;
  const isValidator = ({ id, publicKey, power = 1 }: BftValidator): boolean =>
    isNodeId(id) && /^[\w-]{43}$/.test(publicKey) && Number.isSafeInteger(power) && power > 0;
  if (!given.every((one) => typeof one === "object" && one !== null && isValidator(one))) return false;
  const isUnique = (what: readonly string[]): boolean => new Set(what).size === what.length;
  const total = given.reduce((sum: number, { power = 1 }: BftValidator) => sum + power, 0);
  return (
    isUnique(given.map(({ id }) => id)) &&
    isUnique(given.map(({ publicKey }) => publicKey)) &&
    total < totalMax
  );
}

/** Adds the default power. */
export function withPowers(validators: readonly BftValidator[]): Validator[] {
  return validators.map(({ id, publicKey, power = 1 }) => ({ id, publicKey, power }));
}
