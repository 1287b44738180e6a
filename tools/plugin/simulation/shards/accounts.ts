// The service under test. Its state names the last change, so every answer and event shows which history it comes from.
import { type DefinedStateMachine, type Emit, stateMachine } from "@coterie/state-machine";

/** `id` names the operation. All its repeats and both legs of a transfer share it. */
export interface Command {
  readonly id: string;
  readonly account: number;
  readonly amount: number;
}

export interface Query {
  readonly account: number;
}

/** One applied command, as a replica reports it. */
export interface Applied extends Command {
  /** Differs between all changes of all histories. */
  readonly name: string;
  /** The name of the change before it, or "". */
  readonly after: string;
  readonly balance: number;
  readonly index: number;
  readonly time: number;
}

/** Results, answers and events are names of changes. */
export type Accounts = DefinedStateMachine<Command, string, Query, string, string>;

export const accountCount = 6;
/** It is low, so that debits compete. */
const firstBalance = 5;

export function accounts(onApply: (applied: Applied) => void): Accounts {
  return stateMachine({
    initial: { balances: new Map<number, number>(), last: "" },
    check({ balances }, { account, amount }: Command, prepared) {
      const debits = prepared.filter((other) => other.account === account && other.amount < 0);
      const left = debits.reduce((sum, other) => sum + other.amount, balances.get(account) ?? firstBalance);
      return amount < 0 && left + amount < 0 ? "no-funds" : undefined;
    },
    apply(state, command: Command, { term, index, time }, emit: Emit<string>) {
      const { id, account, amount } = command;
      const name = `${id}:${account}@${term}/${index}`;
      const balance = (state.balances.get(account) ?? firstBalance) + amount;
      onApply({ ...command, name, after: state.last, balance, index, time });
      state.balances.set(account, balance);
      state.last = name;
      emit(name);
      return name;
    },
    query: (state, _: Query) => state.last,
  });
}
