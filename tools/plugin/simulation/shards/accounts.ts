// The service under test. Its state names the last change, so every answer and event shows which history it comes from.
import { type DefinedStateMachine, type Emit, stateMachine } from "@coterie/state-machine";

/** `id` names the operation. All its repeats and all legs of a transfer share it. */
export interface Command {
  readonly id: string;
  readonly account: number;
  readonly amount: number;
  /** It only makes the command large. */
  readonly note?: string | Uint8Array | readonly number[];
  /** The length of the padding in its result or refusal. Default: 0. */
  readonly replyBytes?: number;
  /** The length of the padding in each of its events. Default: one event without padding. */
  readonly eventBytes?: readonly number[];
  /** It conflicts with each prepared command of its account. */
  readonly isExclusive?: boolean;
  /** Set in a kind of command that a later release has added. See `Code.newestCommand`. */
  readonly since?: number;
}

export interface Query {
  readonly account: number;
  readonly replyBytes?: number;
  /** Asks for the total in cents, which only a later release knows. See `Code.newestQuery`. */
  readonly since?: number;
}

export interface Result {
  readonly name: string;
  readonly padding: string;
}

export interface Event extends Result {
  /** Its place among the events of its change, from 0. */
  readonly part: number;
}

export interface Answer extends Result {
  /** The sum of all amounts in the shard. */
  readonly total: number;
  /** The amounts of the first changes, in their order. */
  readonly amounts: readonly number[];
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

/** What the manual forbids a release to do. */
export type Mistake =
  | { readonly is: "sortingQuery" | "countedField" | "forgottenVersion" | "changedShardKey" }
  /** These commands get another effect. */
  | { readonly is: "changedApply"; readonly ids: ReadonlySet<string> };

/** How the state machine of one release differs from the first. */
export interface Code {
  readonly version: number;
  /** Part of each refusal. */
  readonly wording: number;
  /** How many more fields its results and events have, and how many unused ones its state has. */
  readonly replyFields: number;
  readonly stateFields: number;
  /** The highest `since` that it knows in a command, and in a query. */
  readonly newestCommand: number;
  readonly newestQuery: number;
  readonly mistake?: Mistake;
}

export const firstCode: Code = {
  version: 0,
  wording: 0,
  replyFields: 0,
  stateFields: 0,
  newestCommand: 0,
  newestQuery: 0,
};

export type Accounts = DefinedStateMachine<Command, Result, Query, Answer, Event>;

/** It is low, so that debits compete. */
export const firstBalance = 5;
export const amountsMax = 16;

/** A text that differs for each seed, and shows if a piece of it is missing or has moved. */
export function paddingOf(seed: string, length = 0): string {
  let text = "";
  while (text.length < length) text += `${text.length}${seed}`.padEnd(Math.min(length >> 4, 1_000), ".");
  return text.slice(0, length);
}

export const eventBytesOf = ({ eventBytes = [0] }: Command): readonly number[] => eventBytes;

const zeroFields = (prefix: string, count: number): object =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, 0]));

interface State {
  readonly balances: Map<number, number>;
  readonly amounts: number[];
  last: string;
  total: number;
  /** Counts the commands of later kinds. */
  later?: number;
  /** Only a release with a mistake has it. */
  counted?: number;
}

export function accounts(code: Code, onApply: (applied: Applied) => void): Accounts {
  const { version, mistake } = code;
  const moreFields = zeroFields("extra", code.replyFields);
  const counts = mistake?.is === "countedField" || mistake?.is === "forgottenVersion";
  const initial: State = {
    balances: new Map(),
    amounts: [],
    last: "",
    total: 0,
    ...zeroFields("unused", code.stateFields),
    ...(code.newestCommand > 0 && { later: 0 }),
    ...(counts && { counted: 0 }),
  };
  return stateMachine({
    initial,
    version,
    versionOf: ({ since = 0 }: Command) => (since <= version ? since : 0),
    check({ balances }, { id, account, amount, isExclusive, replyBytes }: Command, prepared) {
      const others = prepared.filter((other) => other.account === account);
      if (isExclusive && others.length > 0) return "in use";
      const debits = others.reduce((sum, other) => sum + Math.min(0, other.amount), 0);
      if (amount >= 0 || (balances.get(account) ?? firstBalance) + debits + amount >= 0) return undefined;
      return `no funds (${code.wording}): ${paddingOf(id, replyBytes)}`;
    },
    apply(state, command: Command, { term, index, time }, emit: Emit<Event>) {
      const { id, account, amount, since } = command;
      const name = `${id}:${account}@${term}/${index}`;
      const balance = (state.balances.get(account) ?? firstBalance) + amount;
      onApply({ ...command, name, after: state.last, balance, index, time });
      state.balances.set(account, balance);
      state.last = name;
      state.total += amount;
      if (state.amounts.length < amountsMax) state.amounts.push(amount);
      if (since && since <= version && code.newestCommand > 0) state.later!++;
      if (mistake?.is === "countedField") state.counted!++;
      if (mistake?.is === "forgottenVersion" && since === code.newestCommand) state.counted!++;
      if (mistake?.is === "changedApply" && mistake.ids.has(id)) state.total--;
      for (const [part, bytes] of eventBytesOf(command).entries())
        emit({ name, part, padding: paddingOf(`${part}${name}`, bytes), ...moreFields });
      return { name, padding: paddingOf(name, command.replyBytes), ...moreFields };
    },
    query: ({ last, total, amounts }, { since, replyBytes }: Query) => ({
      name: last,
      padding: paddingOf(last, replyBytes),
      total: since && since <= code.newestQuery ? 100 * total : total,
      amounts: [...(mistake?.is === "sortingQuery" ? amounts.sort((one, other) => one - other) : amounts)],
    }),
  });
}
