import type { BftValidator } from "../options.ts";

/** An account. Field names are part of the stored state. */
export interface Account {
  /** Available balance. */
  free: number;
  /** Number of orders so far. */
  orders: number;
  /** The node on which the account has staked, and the staked amount. */
  id: string;
  bonded: number;
  /** Unbonding amounts, which can be slashed until this log time. */
  leaving: { readonly until: number; amount: number }[];
  /** Heights at which the account was slashed. */
  punished: number[];
}

/** Accounts by public key. */
export type Accounts = Map<string, Account>;

export function accountOf(accounts: Accounts, key: string): Account {
  const known = accounts.get(key);
  if (known) return known;
  const made: Account = { free: 0, orders: 0, id: "", bonded: 0, leaving: [], punished: [] };
  accounts.set(key, made);
  return made;
}

/** Releases amounts whose unbonding period has ended. */
export function releaseUnbonded(account: Account, now: number): void {
  for (const { until, amount } of account.leaving) if (until <= now) account.free += amount;
  account.leaving = account.leaving.filter(({ until }) => until > now);
}

export function atStake({ bonded, leaving }: Account): number {
  return leaving.reduce((sum, { amount }) => sum + amount, bonded);
}

/** Returns the accounts with the largest stakes as validators, with their stake as voting power. */
export function electValidators(accounts: Accounts, countMax: number): BftValidator[] {
  return [...accounts]
    .filter(([, { bonded }]) => bonded > 0)
    .sort(([a, { bonded: one }], [b, { bonded: other }]) => other - one || (a < b ? -1 : 1))
    .slice(0, countMax)
    .map(([publicKey, { id, bonded }]) => ({ id, publicKey, power: bonded }));
}
