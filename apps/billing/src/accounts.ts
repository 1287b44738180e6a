// The state of one shard. Amounts are cents.
import { type Emit, stateMachine } from "@coterie/state-machine";

export interface Posting {
  readonly account: string;
  readonly amount: number;
  /** Set for an invoice's charge, which may overdraw the account. `token` is the run's fencing token. */
  readonly invoice?: { readonly month: string; readonly token: number };
}

export const accounts = stateMachine({
  initial: { balances: new Map<string, number>(), billed: new Set<string>(), token: 0 },
  check({ balances, token }, { account, amount, invoice }: Posting, prepared) {
    if (invoice) return invoice.token < token ? "fenced" : undefined;
    // A prepared transfer may still commit, so its debit is reserved.
    const debits = prepared.filter((other) => other.account === account && other.amount < 0);
    const free = debits.reduce((sum, debit) => sum + debit.amount, balances.get(account) ?? 0);
    return amount < 0 && free + amount < 0 ? "no-funds" : undefined;
  },
  apply(state, { account, amount, invoice }, _at, emit: Emit<Posting & { balance: number }>) {
    const before = state.balances.get(account) ?? 0;
    if (invoice) {
      state.token = invoice.token;
      // An idempotency key would expire, but this rule must hold forever.
      if (state.billed.has(`${invoice.month} ${account}`)) return before;
      state.billed.add(`${invoice.month} ${account}`);
    }
    const balance = before + amount;
    state.balances.set(account, balance);
    emit({ account, amount, balance, ...(invoice && { invoice }) });
    return balance;
  },
  query: ({ balances }, { account }: { account: string }) => balances.get(account) ?? 0,
});
