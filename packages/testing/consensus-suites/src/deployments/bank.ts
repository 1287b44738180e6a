// The first release of the program that the worlds deploy.

import type { ConsensusHandle } from "@coterie/log-engine";
import {
  type ByteCodec,
  type LogPosition,
  type SimpleStateMachine,
  type StateMachine,
  values,
} from "@coterie/state-machine";

/** Both releases know `deposit` and `forget`, and only the second knows `next`. No two commands have the same `id`. */
export interface Command {
  readonly op: "deposit" | "forget" | "next";
  readonly id: number;
  readonly account: string;
  /** It only fills the log. */
  readonly memo?: string;
}

/** `ranking` sorts the ledger by id. */
export type Query = "ledger" | "ranking";

/** One deposit. Only a mistaken `apply` takes a fee. */
export interface Entry {
  readonly id: number;
  readonly time: number;
  fee: number;
}

/** The fields of every release, by which the answers are judged. */
export interface Records {
  deposits: number;
  ledger: Entry[];
  /** The ids of the `next` commands. */
  marks: number[];
}

export interface View {
  readonly ledger: readonly Entry[];
  readonly marks: readonly number[];
  /** The other fields that this release shows. */
  readonly rest: object;
}

export interface Deposited {
  readonly id: number;
  readonly account?: string;
}

/** The optional fields are those that a command deletes, or that only a second release has. */
export interface State extends Records {
  accounts: Map<string, { balance: number; limit?: number }>;
  rules: { limit: number; fee?: number };
  rates?: Record<string, number>;
  prices?: Record<string, number> | undefined;
  note?: string;
  fees?: number;
  offer?: string;
  currency?: string;
  total?: number;
  oldest?: string | undefined;
  counted?: number;
  ranked?: number;
}

/** The state of a class, which JSON can hold. */
export interface PlainState extends Records {
  balances: Record<string, number>;
  fees?: number;
}

export type BankMember = ConsensusHandle<Command, unknown, Query, View>;
export type Machine = StateMachine<Command, unknown, Query, View>;
export type Parts = SimpleStateMachine<State, Command, unknown, Query, View, Deposited>;

/** A service refuses deposits to this account. */
export const closedAccount = "closed";
/** A mistaken `apply` changes only the deposits to this account. */
export const rareAccount = "eve";

export const initial = (): State => ({
  deposits: 0,
  ledger: [],
  marks: [],
  accounts: new Map(),
  rules: { limit: 10 },
  rates: { eur: 1 },
  note: "first",
});

export const initialPlain = (): PlainState => ({ deposits: 0, ledger: [], marks: [], balances: {} });

export const byId = (one: Entry, other: Entry): number => one.id - other.id;

export function view<Shown extends Records>({ ledger, marks, ...rest }: Shown, query: Query): View {
  return { ledger: query === "ranking" ? ledger.toSorted(byId) : ledger, marks, rest };
}

/** After a rollback, a state may have fields of the second release, which the first does not read. */
export function firstView(state: State, query: Query): View {
  const { deposits, ledger, marks, accounts, rules, rates, note } = state;
  return view({ deposits, ledger, marks, accounts, limit: rules.limit, eur: rates?.eur, note }, query);
}

/** Returns the deposit's position in the ledger, from 1. */
function record(state: Records, { id }: Command, { time }: LogPosition): number {
  state.ledger.push({ id, time, fee: 0 });
  return ++state.deposits;
}

export function deposit(state: State, command: Command, at: LogPosition): number {
  state.accounts.getOrInsert(command.account, { balance: 0 }).balance += state.rules.limit;
  return record(state, command, at);
}

export function applyPlain(state: PlainState, command: Command, at: LogPosition): number | boolean {
  const { op, account } = command;
  if (op === "forget") return delete state.balances[account];
  state.balances[account] = (state.balances[account] ?? 0) + 1;
  return record(state, command, at);
}

/** Its snapshots have `fees` only after the new command, so that the first release can read them until then. */
export class Bank {
  readonly commands: ByteCodec<Command> = values();
  readonly results: ByteCodec<unknown> = values();
  state: PlainState = initialPlain();
  readonly #codec: ByteCodec<PlainState>;

  constructor(codec: ByteCodec<PlainState>) {
    this.#codec = codec;
  }

  apply(command: Command, at: LogPosition): unknown {
    if (command.op !== "next") return applyPlain(this.state, command, at);
    this.state.fees = (this.state.fees ?? 0) + 1;
    return this.state.marks.push(command.id);
  }

  query(query: Query): View {
    return view(structuredClone(this.state), query);
  }

  snapshot(): Uint8Array[] {
    return [this.#codec.encode(this.state)];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const pieces: Uint8Array[] = [];
    for await (const chunk of chunks) pieces.push(new Uint8Array(chunk));
    this.state = values<PlainState>().decode(Buffer.concat(pieces));
  }
}
