import type { Log, RecoveredLog } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { firstWhere } from "@coterie/state-machine";
import { OptionError } from "../../errors.ts";
import { type Lock, State, type Validator, type Vote } from "../../gen/bft.ts";
import type { Decided } from "../rounds/tendermint-core.ts";
import { ValidatorSet } from "../validators.ts";
import { entriesOf } from "./blocks.ts";

/** Maximum difference between the clocks of honest members. */
const clockToleranceMs = 10_000;

/** The decided blocks, stored as log entries, and the state that the next block depends on. */
export class Chain {
  readonly #name: string;
  readonly log: Log;
  /** The height of the next block. */
  height = 1;
  /** The last block's hash; the chain's name before the first block. */
  previous: string;
  /** The validators at this height. */
  validators: ValidatorSet;
  /** The sequence number of each member's last batch in the chain. */
  readonly #last: Map<NodeId, number> = new Map();
  /** A log time, and this member's clock at that time. Kept while clocks agree, so that proposers cannot speed up log time. */
  #clock: { readonly time: number; readonly at: number };
  /** This member's votes at this height, and its lock, from before a restart. */
  readonly signed: readonly Vote[] = [];
  readonly lock: Lock | undefined;

  constructor(name: string, first: readonly Validator[], { log, state }: RecoveredLog, now: number) {
    this.#name = name;
    this.log = log;
    this.previous = name;
    this.validators = ValidatorSet.first(first);
    this.#clock = { time: log.last.time, at: now };
    const found = state && State.decode(state);
    // Entries after the stored state are from an interrupted write. No member was told that they were decided.
    log.truncate((found?.index ?? 0) + 1);
    log.demand(log.lastIndex === (found?.index ?? 0), "the log lacks entries that were decided");
    if (!found) return;
    if (found.chain !== "" && found.chain !== name)
      throw new OptionError(
        "This folder contains a chain that began with other validators. Pass the initial validators with the same keys and powers at every start. To change validators later, use the option elect.",
      );
    this.height = found.height;
    this.previous = found.previous;
    this.validators = new ValidatorSet(found.validators, found.priorities);
    for (const { origin, sequence } of found.last) this.#last.set(origin, sequence);
    this.signed = found.votes;
    this.lock = found.lock;
  }

  lastOf(origin: NodeId): number {
    return this.#last.get(origin) ?? 0;
  }

  /** Returns the log time for a new block, according to the proposer's clock. Never decreases. */
  time(now: number): number {
    return Math.max(this.log.last.time, this.#logTimeAt(now));
  }

  #logTimeAt(now: number): number {
    return this.#clock.time + Math.max(0, Math.floor(now - this.#clock.at));
  }

  /** Whether a block's time agrees with this member's clock, within the tolerance. */
  isTimely(time: number, now: number): boolean {
    return time <= this.#logTimeAt(now) + clockToleranceMs;
  }

  append({ block, hash, commit }: Decided, now: number): void {
    for (const entry of entriesOf(block, commit, this.log.lastIndex + 1)) this.log.append(entry);
    for (const { origin, sequence } of block.batches) this.#last.set(origin, sequence);
    const next = this.validators.next();
    this.validators = block.validators.length > 0 ? next.withMembers(block.validators) : next;
    this.previous = hash;
    this.height++;
    // A quorum has accepted this time, so this member's clock mapping must be wrong.
    if (Math.abs(block.time - this.#logTimeAt(now)) > clockToleranceMs)
      this.#clock = { time: block.time, at: now };
  }

  /** Encodes the state for the disk, with this member's votes at this height. */
  encode(votes: readonly Vote[], lock: Lock | undefined): Uint8Array {
    const { height, previous, validators, log } = this;
    const last = [...this.#last].map(([origin, sequence]) => ({ origin, sequence }));
    const { members, priorities } = validators;
    return State.encode({
      chain: this.#name,
      height,
      index: log.lastIndex,
      previous,
      validators: [...members],
      priorities: [...priorities],
      last,
      votes: votes.filter((vote) => vote.height === height),
      lock,
    }).finish();
  }

  /** Returns the indexes of a decided block's first and last entry. */
  placeOf(height: number): { readonly first: number; readonly last: number } {
    return { first: this.#firstOf(height), last: this.#firstOf(height + 1) - 1 };
  }

  /** Returns the index of the first entry whose height is at least `height`, by binary search. */
  #firstOf(height: number): number {
    const { log } = this;
    return firstWhere(log.base.index + 1, log.lastIndex + 1, (index) => log.term(index)! >= height);
  }
}
