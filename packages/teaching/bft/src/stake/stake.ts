import { refuseUnknown } from "@coterie/options";
import { isNodeId } from "@coterie/ports";
import { type StateMachine, stateMachine } from "@coterie/state-machine";
import type { Evidence } from "../core/votes/evidence.ts";
import { OptionError } from "../errors.ts";
import { areValidators, type BftValidator, validatorsMax as countMax } from "../options.ts";
import { type Accounts, accountOf, atStake, electValidators, releaseUnbonded } from "./accounts.ts";
import { isOrder, type Order, type OrderAction, verifyEvidence } from "./order.ts";

/** Options of `stake`. All members must use the same options. */
export interface StakeOptions {
  /** The chain's name, from `chainOf`. Orders and votes of other chains are not valid. */
  readonly chain: string;
  /** The initial validators. Their powers are their initial stakes. */
  readonly validators: readonly BftValidator[];
  /** Initial balances by public key. Default: none. */
  readonly balances?: Readonly<Record<string, number>>;
  /** Unbonding period, in which a withdrawn stake can still be slashed, in milliseconds of log time. Default: 21 days. */
  readonly unbondingMs?: number;
  /** Fraction of its stake that a validator loses for breaking the rules. Default: 0.05. */
  readonly punishment?: number;
  /** Maximum number of validators. Default: 100. */
  readonly validatorsMax?: number;
}

/** An order, or evidence that a validator has broken the rules. Any member can submit evidence. */
export type StakeCommand = Order | { readonly evidence: Evidence };

/** `refused`: the reason why the command was rejected and has changed nothing. */
export type StakeResult = { readonly done: true } | { readonly done: false; readonly refused: string };

/** Queries the next validators, or the account of a public key. */
export type StakeQuery = "validators" | { readonly account: string };

export interface AccountBalance {
  readonly free: number;
  readonly bonded: number;
  /** Withdrawn, but still in the unbonding period. */
  readonly leaving: number;
  /** Number of orders so far. The next order must have the next number. */
  readonly orders: number;
}

/** The total supply never grows, so limiting the initial sum keeps all sums exact. */
const totalMax = 2 ** 50;
const isAmount = (amount: unknown): boolean => Number.isSafeInteger(amount) && (amount as number) > 0;
const optionNames: readonly (keyof StakeOptions)[] = [
  "chain",
  "validators",
  "balances",
  "validatorsMax",
  "unbondingMs",
  "punishment",
];
const day = 86_400_000;
const done: StakeResult = { done: true };
const refuse = (refused: string): StakeResult => ({ done: false, refused });

/**
 * Proof of stake: voting power is proportional to stake, and validators that provably break the rules lose a part of it. Use
 * it as the state machine of `createBft` with `elect: "validators"`.
 */
export function stake(
  options: StakeOptions,
): StateMachine<StakeCommand, StakeResult, StakeQuery, readonly BftValidator[] | AccountBalance> {
  const { chain, validators, balances = {}, validatorsMax = 100 } = options;
  refuseUnknown("stake", options, optionNames, OptionError);
  if (balances instanceof Map)
    throw new OptionError(
      "The balances of stake must be a plain object. Pass Object.fromEntries(balances) to a new chain. A chain that began with a Map has no first balances, so omit them there.",
    );
  if (options.punishment! > 1)
    throw new OptionError("The punishment of stake is a fraction. For 5 %, write 0.05.");
  const amounts = [...Object.values(balances), ...validators.map(({ power = 1 }) => power)];
  const total = amounts.reduce((sum, amount) => sum + amount, 0);
  if (validatorsMax > countMax) throw new OptionError(`validatorsMax must be at most ${countMax}.`);
  if (!areValidators(validators) || amounts.some((amount) => !isAmount(amount)) || total >= totalMax)
    throw new OptionError(
      "stake expects the same validators as createBft, and balances that are positive integers with a sum, including all powers, below 2^50.",
    );
  const rules = {
    chain,
    unbondingMs: options.unbondingMs ?? 21 * day,
    punishment: options.punishment ?? 0.05,
  };
  return stateMachine({
    initial: (): Accounts => {
      const accounts: Accounts = new Map();
      for (const [key, amount] of Object.entries(balances)) accountOf(accounts, key).free = amount;
      for (const { id, publicKey, power = 1 } of validators)
        Object.assign(accountOf(accounts, publicKey), { id, bonded: power });
      return accounts;
    },
    apply(accounts: Accounts, command: StakeCommand, { time }): StakeResult {
      try {
        if ("evidence" in command) return slash(accounts, command.evidence, rules, time);
        return execute(accounts, command, rules, time);
      } catch {
        // An invalid command: all members reject it in the same way.
        return refuse("the command is invalid");
      }
    },
    query(accounts: Accounts, query: StakeQuery): readonly BftValidator[] | AccountBalance {
      if (query === "validators") return electValidators(accounts, validatorsMax);
      const { free = 0, bonded = 0, leaving = [], orders = 0 } = accounts.get(query.account) ?? {};
      return { free, bonded, leaving: leaving.reduce((sum, { amount }) => sum + amount, 0), orders };
    },
  });
}

interface Rules {
  readonly chain: string;
  readonly unbondingMs: number;
  readonly punishment: number;
}

function execute(accounts: Accounts, order: Order, { chain, unbondingMs }: Rules, now: number): StakeResult {
  const { from, number, wish } = order;
  const account = accounts.get(from);
  if (account === undefined) return refuse("the account has nothing");
  if (number !== account.orders + 1)
    return refuse(`the account's next order has number ${account.orders + 1}`);
  if (!isOrder(chain, order)) return refuse("the signature is not the owner's");
  if (!["pay", "bond", "unbond"].includes(wish.do)) return refuse("the action is unknown");
  if (!isAmount(wish.amount)) return refuse("the amount is not a positive whole number");
  releaseUnbonded(account, now);
  const has = wish.do === "unbond" ? account.bonded : account.free;
  if (wish.amount > has) return refuse(`the account has ${has}`);
  const problem = problemWith(accounts, from, wish);
  if (problem !== undefined) return refuse(problem);
  account.orders = number;
  if (wish.do === "unbond") {
    account.bonded -= wish.amount;
    account.leaving.push({ until: now + unbondingMs, amount: wish.amount });
    return done;
  }
  account.free -= wish.amount;
  if (wish.do === "pay") accountOf(accounts, wish.to).free += wish.amount;
  else {
    account.id = wish.id;
    account.bonded += wish.amount;
  }
  return done;
}

function problemWith(accounts: Accounts, from: string, wish: OrderAction): string | undefined {
  if (wish.do === "pay")
    return /^[\w-]{43}$/.test(wish.to) ? undefined : "the recipient is not a valid public key";
  if (wish.do === "unbond") {
    const others = [...accounts].some(([key, { bonded }]) => key !== from && bonded > 0);
    return others || wish.amount < accounts.get(from)!.bonded
      ? undefined
      : "there must be at least one validator";
  }
  if (!isNodeId(wish.id)) return "the node id is invalid";
  const own = accounts.get(from)!;
  if (own.id !== wish.id && atStake(own) > 0) return `the account has staked on ${own.id}`;
  const isTaken = [...accounts].some(
    ([key, account]) => key !== from && account.id === wish.id && atStake(account) > 0,
  );
  return isTaken ? "another account has staked on this node" : undefined;
}

/** Slashes a validator, once for each height. The rest of its stake is withdrawn, and it no longer votes. */
function slash(accounts: Accounts, evidence: Evidence, rules: Rules, now: number): StakeResult {
  const { chain, unbondingMs, punishment } = rules;
  const [vote] = evidence.votes;
  const found = [...accounts].find(([, account]) => account.id === vote.validator && atStake(account) > 0);
  if (found === undefined) return refuse("nothing of this validator is at stake");
  const [key, account] = found;
  if (account.punished.includes(vote.height))
    return refuse("the validator was already punished for this height");
  if (!verifyEvidence(chain, key, evidence)) return refuse("the evidence is not valid");
  releaseUnbonded(account, now);
  account.punished.push(vote.height);
  const keep = (amount: number): number => amount - Math.ceil(amount * punishment);
  for (const one of account.leaving) one.amount = keep(one.amount);
  const rest = keep(account.bonded);
  account.bonded = 0;
  if (rest > 0) account.leaving.push({ until: now + unbondingMs, amount: rest });
  return done;
}
