// How the bank's second release differs from the first: in ways that docs/changing.md allows, and by mistakes.

import type { Host } from "@coterie/node-kit";
import type { Release, Settings } from "@coterie/simulation";
import { json, type SessionOptions, stateMachine, values } from "@coterie/state-machine";
import {
  applyPlain,
  Bank,
  byId,
  type Command,
  closedAccount,
  deposit,
  firstView,
  initial,
  initialPlain,
  type Machine,
  type Parts,
  type PlainState,
  rareAccount,
  type State,
  view,
} from "./bank.ts";

/** The rule that a mistake breaks. It decides what the world may do, and which way out the operator takes. */
export type BrokenRule = "apply" | "query" | "version";

/** Both releases of a world. */
export interface Program {
  readonly machine: (release: Release, host: Host) => Machine;
  /** Whether the second release has the command `next`. */
  readonly hasCommand: boolean;
  readonly breaks?: BrokenRule | undefined;
  /** The option `sessions`. With it, callers propose in sessions. */
  readonly sessions?: ((release: Release) => SessionOptions) | undefined;
}

/** How the second release of a `stateMachine()` differs from the first. */
interface Difference extends Pick<Program, "breaks" | "sessions"> {
  readonly fields?: Partial<State>;
  readonly next?: (state: State, command: Command) => unknown;
  readonly afterDeposit?: (state: State, command: Command, host: Host) => unknown;
  readonly query?: NonNullable<Parts["query"]>;
  /** Of the first and the second release. */
  readonly digests?: readonly [NonNullable<Parts["digest"]>, NonNullable<Parts["digest"]>];
}

export const refusals: readonly [string, string] = ["The acount is closed", "The account is closed."];

const versioned = { version: 1, versionOf: ({ op }: Command) => Number(op === "next") };
const sum = (state: State): number => state.accounts.values().reduce((all, { balance }) => all + balance, 0);

const allowed: Readonly<Record<string, Difference>> = {
  nothing: {},
  query: { query: (state, query) => view({ ...state, sum: sum(state) }, query) },
  field: { fields: { fees: 0 }, next: (state) => state.fees!++ },
  command: { next: (state) => state.rules.limit++ },
  effect: {
    next(state, { account }) {
      state.accounts.set(account, { balance: (state.accounts.get(account)?.balance ?? 0) + 7 });
    },
  },
  "stored-data": {
    next(state) {
      state.prices ??= state.rates;
      delete state.rates;
    },
  },
  "initial-value": { fields: { rules: { limit: 20 }, note: "second" } },
  "session-limits": {
    sessions: (release) => (release === 1 ? {} : { sessionsMax: 1, answersMax: 2, sessionTimeoutMs: 2_000 }),
  },
  "nested-field": { fields: { rules: { limit: 10, fee: 2 } }, next: (state) => state.rules.fee!++ },
  "field-of-entry": {
    next(state) {
      for (const account of state.accounts.values()) account.limit = (account.limit ?? 0) + 1;
    },
  },
  "deleted-field": { fields: { offer: "new" }, next: (state) => delete state.offer },
  "computed-field": { next: (state) => (state.total ??= sum(state)) },
  "computed-by-old-command": {
    afterDeposit: (state) => (state.oldest ??= state.accounts.keys().next().value),
    query: ({ oldest: _, ...state }, query) => view(state, query),
  },
  rows: {
    fields: { rates: { eur: 1, usd: 2 } },
    next: (state, { account }) => (state.rates![account] = state.deposits),
  },
  "field-without-version": { fields: { currency: "eur" } },
  "own-digest": {
    fields: { fees: 0 },
    next: (state) => state.fees!++,
    digests: [(state) => state.deposits, (state) => `${state.deposits} ${state.fees}`],
  },
};

const editing = (edit: (state: State, host: Host) => unknown): Difference => ({
  breaks: "apply",
  afterDeposit: (state, { account }, host) => account === rareAccount && edit(state, host),
});

const mistakes: Readonly<Record<string, Difference>> = {
  "edited-command": editing((state) => state.ledger.at(-1)!.fee++),
  "counting-command": { ...editing((state) => state.counted!++), fields: { counted: 0 } },
  // The simulator refuses `Date.now()`, so this reads the simulated wall clock.
  clock: editing((state, host) => (state.ledger.at(-1)!.fee = host.clock.wall() + host.random.float())),
  "sorting-query": {
    breaks: "query",
    query(state, query) {
      if (query === "ranking") state.ledger.sort(byId);
      return view(state, query);
    },
  },
  "caching-query": {
    breaks: "query",
    query(state, query) {
      if (query === "ranking") state.ranked = state.deposits;
      return firstView(state, query);
    },
  },
  "unraised-version": { breaks: "version", next: () => {} },
};

const bank = (more: (Partial<Machine> & ThisType<Bank>) | false = {}, codec = json<PlainState>()): Machine =>
  Object.assign(new Bank(codec), more);
const replacement = (): Machine => stateMachine({ initial: initialPlain, apply: applyPlain, query: view });

/** A service cannot run these. */
const classes: Readonly<Record<string, Program>> = {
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
  "replaced-class": { hasCommand: false, machine: (release) => (release === 1 ? bank() : replacement()) },
  "replaced-class-with-digest": {
    hasCommand: false,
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

/** The settings from which `programOf` builds both releases. */
export const programSettings: Readonly<Record<string, readonly Settings[string][]>> = {
  change: Object.keys({ ...allowed, ...classes }),
  mistake: [...Object.keys(mistakes).map(() => "none"), ...Object.keys(mistakes)],
  // A mistake comes with one of these in place of `change`, because they decide what the members can compare.
  besideMistake: ["nothing", "nothing", "field-without-version", "field"],
  changesRefusal: [false, true],
  changesResult: [false, true],
  changesEvent: [false, true],
};

export function programOf(settings: Settings): Program {
  const mistake = mistakes[String(settings.mistake)];
  const name = String(mistake ? settings.besideMistake : settings.change);
  if (name in classes && settings.shape !== "service") return classes[name]!;
  const change = allowed[name] ?? {};
  const difference = { ...change, ...mistake, fields: { ...change.fields, ...mistake?.fields } };
  return {
    hasCommand: difference.next !== undefined,
    breaks: difference.breaks,
    // A service opens its own sessions.
    sessions: settings.shape === "service" ? undefined : difference.sessions,
    machine: (release, host) =>
      stateMachine({
        ...(release === 1
          ? partsOf({ query: firstView }, { shape: settings.shape! }, host)
          : partsOf(difference, settings, host)),
        ...(difference.digests && { digest: difference.digests[release - 1]! }),
      }),
  };
}

function partsOf(difference: Difference, settings: Settings, host: Host): Parts {
  const { fields, next, afterDeposit, query = view, breaks } = difference;
  const refusal = refusals[settings.changesRefusal ? 1 : 0];
  return {
    initial: () => ({ ...initial(), ...structuredClone(fields) }),
    ...(next && breaks !== "version" && versioned),
    query,
    ...(settings.shape === "service" && {
      check: (_, { account }) => (account === closedAccount ? refusal : undefined),
    }),
    apply(state, command, at, emit) {
      const { op, id, account } = command;
      if (op === "forget") return delete state.note;
      if (op === "next") {
        next?.(state, command);
        return next && state.marks.push(id);
      }
      const position = deposit(state, command, at);
      afterDeposit?.(state, command, host);
      emit(settings.changesEvent ? { id, account } : { id });
      return settings.changesResult ? { position, account } : position;
    },
  };
}
