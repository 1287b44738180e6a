// The changes that docs/changing.md allows, and some that it forbids. Each is a bank with two releases.

import type { ConsensusHandle } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { Release } from "@coterie/simulation";
import {
  type ByteCodec,
  json,
  type SessionOptions,
  type SimpleStateMachine,
  type StateMachine,
  stateMachine,
  values,
} from "@coterie/state-machine";

/** Both releases know `deposit` and `forget`, and only the second knows `next`. */
export interface Command {
  readonly op: "deposit" | "forget" | "next";
  readonly account: string;
}

export interface View {
  readonly deposits: number;
  readonly state: object;
}

export type BankMember = ConsensusHandle<Command, unknown, null, View>;
type Machine = StateMachine<Command, unknown, null, View>;
type Parts = SimpleStateMachine<State, Command, unknown, null, View>;

/** The optional fields are those that a command deletes, or that only a second release has. */
interface State {
  deposits: number;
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
}

/** The state of a class, which JSON can hold. */
interface PlainState {
  deposits: number;
  balances: Record<string, number>;
  fees?: number;
}

export interface Change {
  readonly machine: (release: Release, host: Host) => Machine;
  /** Whether the second release has the command `next`, and version 1. */
  readonly hasCommand?: boolean;
  /** The option `sessions`. With it, clients propose in sessions. */
  readonly sessions?: (release: Release) => SessionOptions;
}

const initial = (): State => ({
  deposits: 0,
  accounts: new Map(),
  rules: { limit: 10 },
  rates: { eur: 1 },
  note: "first",
});
const versioned = { version: 1, versionOf: ({ op }: Command) => Number(op === "next") };
const sum = (state: State): number =>
  [...state.accounts.values()].reduce((total, { balance }) => total + balance, 0);
const view = <Shown extends { deposits: number }>(state: Shown): View => ({
  deposits: state.deposits,
  state,
});
/** After a rollback, a state may have fields of the second release, which the first does not read. */
const firstView = ({ deposits, accounts, rules, rates, note }: State): View =>
  view({ deposits, accounts, limit: rules.limit, eur: rates?.eur, note });

function apply(state: State, { op, account }: Command) {
  if (op === "forget") return delete state.note;
  if (!state.accounts.has(account)) state.accounts.set(account, { balance: 0 });
  state.accounts.get(account)!.balance += state.rules.limit;
  return ++state.deposits;
}

/** How the second release of a `stateMachine()` differs from the first. */
interface Difference {
  readonly fields?: Partial<State>;
  readonly next?: (state: State, command: Command) => unknown;
  readonly parts?: Partial<Parts>;
  /** Further parts of the first release. */
  readonly first?: Partial<Parts>;
}

function simple({ fields, next, parts, first }: Difference): Change {
  const both: Parts = { initial, apply, query: firstView, ...first };
  const withNext = next && {
    ...versioned,
    apply: (state: State, command: Command) =>
      command.op === "next" ? void next(state, command) : apply(state, command),
  };
  const second: Parts = {
    ...both,
    query: view,
    initial: () => ({ ...initial(), ...fields }),
    ...withNext,
    ...parts,
  };
  return { hasCommand: !!next, machine: (release) => stateMachine(release === 1 ? both : second) };
}

/** Its snapshots have `fees` only after the new command, so that the first release can read them until then. */
class Bank {
  readonly commands = values<Command>();
  readonly results = values();
  state: PlainState = { deposits: 0, balances: {} };
  readonly #codec: ByteCodec<PlainState>;

  constructor(codec: ByteCodec<PlainState>) {
    this.#codec = codec;
  }

  apply(command: Command) {
    if (command.op !== "next") return applyPlain(this.state, command);
    return charge(this.state);
  }

  query() {
    return view(structuredClone(this.state));
  }

  snapshot() {
    return [this.#codec.encode(this.state)];
  }

  async restore(chunks: AsyncIterable<Uint8Array>) {
    const pieces: Uint8Array[] = [];
    for await (const chunk of chunks) pieces.push(new Uint8Array(chunk));
    this.state = values<PlainState>().decode(Buffer.concat(pieces));
  }
}

function applyPlain(state: PlainState, { op, account }: Command) {
  if (op === "forget") return delete state.balances[account];
  state.balances[account] = (state.balances[account] ?? 0) + 1;
  return ++state.deposits;
}

const bank = (more: (Partial<Machine> & ThisType<Bank>) | false = {}, codec = json<PlainState>()): Machine =>
  Object.assign(new Bank(codec), more);
const replacement = (): Machine =>
  stateMachine({ initial: { deposits: 0, balances: {} }, apply: applyPlain, query: view });
const charge = (state: { fees?: number }): number => (state.fees = (state.fees ?? 0) + 1);

export const allowed: Readonly<Record<string, Change>> = {
  query: simple({ parts: { query: (state) => ({ ...view(state), sum: sum(state) }) } }),
  field: simple({ fields: { fees: 0 }, next: (state) => state.fees!++ }),
  command: simple({ next: (state) => state.rules.limit++ }),
  effect: simple({
    next(state, { account }) {
      state.accounts.set(account, { balance: (state.accounts.get(account)?.balance ?? 0) + 7 });
    },
  }),
  "stored-data": simple({
    next(state) {
      state.prices ??= state.rates;
      delete state.rates;
    },
  }),
  "initial-value": simple({ fields: { rules: { limit: 20 }, note: "second" } }),
  "session-limits": {
    ...simple({}),
    sessions: (release) => (release === 1 ? {} : { sessionsMax: 1, answersMax: 2, sessionTimeoutMs: 2_000 }),
  },
  "nested-field": simple({ fields: { rules: { limit: 10, fee: 2 } }, next: (state) => state.rules.fee!++ }),
  "field-of-entry": simple({
    next(state) {
      for (const account of state.accounts.values()) account.limit = (account.limit ?? 0) + 1;
    },
  }),
  "deleted-field": simple({ fields: { offer: "new" }, next: (state) => delete state.offer }),
  "computed-field": simple({
    next(state) {
      state.total ??= sum(state);
    },
  }),
  "computed-by-old-command": simple({
    parts: {
      apply(state, command) {
        const result = apply(state, command);
        if (state.accounts.size > 0) state.oldest ??= state.accounts.keys().next().value;
        return result;
      },
      query: ({ oldest: _, ...state }) => view(state),
    },
  }),
  rows: simple({
    fields: { rates: { eur: 1, usd: 2 } },
    next(state, { account }) {
      state.rates![account] = state.deposits;
    },
  }),
  "field-without-version": simple({ fields: { currency: "eur" } }),
  "own-digest": simple({
    fields: { fees: 0 },
    next: (state) => state.fees!++,
    first: { digest: (state) => state.deposits },
    parts: { digest: (state) => `${state.deposits} ${state.fees}` },
  }),
  class: { hasCommand: true, machine: (release) => bank(release === 2 && versioned) },
  "class-with-digest": {
    hasCommand: true,
    machine: (release) =>
      bank({
        ...(release === 2 && versioned),
        digest() {
          return release === 1 ? this.state.deposits : JSON.stringify(this.state);
        },
      }),
  },
  "replaced-class": { machine: (release) => (release === 1 ? bank() : replacement()) },
  "replaced-class-with-digest": {
    machine: (release) =>
      release === 2
        ? replacement()
        : bank(
            {
              digest() {
                return JSON.stringify(this.state);
              },
            },
            values(),
          ),
  },
};

/** From the release `from` on, a deposit also adds `extra`. */
function mistake(from: Release, extra: (host: Host) => number): Change {
  return {
    machine: (release, host) =>
      stateMachine({
        initial,
        query: view,
        apply(state, command: Command) {
          const result = apply(state, command);
          if (release >= from && command.op === "deposit")
            state.accounts.get(command.account)!.balance += extra(host);
          return result;
        },
      }),
  };
}

/** The simulator refuses `Date.now()`, so these read the simulated wall clock. */
export const mistakes: Readonly<Record<string, Change>> = {
  clock: mistake(1, (host) => host.clock.wall()),
  "later-clock": mistake(2, (host) => host.clock.wall()),
  "edited-command": mistake(2, () => -1),
};
