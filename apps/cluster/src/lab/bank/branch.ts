// The replicated state of one branch. Commands and field names are stored.
import type { GroupClient } from "@coterie/log-engine";
import { type DefinedStateMachine, stateMachine } from "@coterie/state-machine";

/** One side of a transfer. */
export interface Booking {
  readonly op: "book";
  /** A result of `bookingKey`. */
  readonly key: string;
  readonly account: string;
  readonly cents: number;
  /** The account on the transfer's other side. */
  readonly other: string;
}

/** A part of the accounts of an earlier release. It can be repeated, because no transfer runs before `open`. */
export interface Import {
  readonly op: "import";
  readonly balances: readonly (readonly [account: string, cents: number])[];
  readonly keys: readonly string[];
}

export type BranchCommand =
  | Booking
  | Import
  | { readonly op: "open" }
  /** Refuses new transfers for `pauseMs`, so that a busy branch can be counted. */
  | { readonly op: "count"; readonly pauseMs: number }
  /** Ends the pause. It is refused if a transfer is prepared, or was booked after the count. */
  | { readonly op: "confirm"; readonly bookings: number };

export interface Count {
  /** The sum of all balances. */
  readonly cents: number;
  readonly bookings: number;
}

export interface AccountQuery {
  readonly account: string;
  readonly transfers: readonly string[];
}

export interface AccountView {
  readonly isOpen: boolean;
  readonly cents: number;
  readonly booked: readonly string[];
}

export type Branch = GroupClient<BranchCommand, Count | undefined, AccountQuery, AccountView, never>;

interface State {
  isOpen: boolean;
  readonly balances: Map<string, number>;
  /** The result of `termsOf` for each booking. It is empty for an imported booking. */
  readonly bookings: Map<string, string>;
  /** In log time. */
  pausedUntil: number;
}

/** `busy` passes. `taken`: another transfer has this id. `open`: the import is over. */
export type Refusal = "busy" | "taken" | "open";

export const bookingKey = (transfer: string, account: string): string => `${transfer}/${account}`;
const termsOf = ({ cents, other }: Booking): string => `${cents} ${other}`;

export const branchMachine: DefinedStateMachine<
  BranchCommand,
  Count | undefined,
  AccountQuery,
  AccountView,
  never
> = stateMachine({
  initial: (): State => ({ isOpen: false, balances: new Map(), bookings: new Map(), pausedUntil: 0 }),
  check(state, command: BranchCommand, prepared, { time }): Refusal | undefined {
    if (command.op === "import") return state.isOpen ? "open" : undefined;
    if (command.op === "confirm")
      return prepared.length > 0 || state.bookings.size !== command.bookings ? "busy" : undefined;
    if (command.op !== "book") return undefined;
    const terms = state.bookings.get(command.key);
    if (terms !== undefined && terms !== termsOf(command)) return "taken";
    const isPrepared = prepared.some((other) => other.op === "book" && other.key === command.key);
    return isPrepared || time < state.pausedUntil ? "busy" : undefined;
  },
  apply(state, command: BranchCommand, { time }): Count | undefined {
    const { balances, bookings } = state;
    switch (command.op) {
      case "book":
        // A client that gets no response repeats the transfer, possibly through another node.
        if (bookings.has(command.key)) break;
        bookings.set(command.key, termsOf(command));
        balances.set(command.account, (balances.get(command.account) ?? 0) + command.cents);
        break;
      case "import":
        for (const [account, cents] of command.balances) balances.set(account, cents);
        for (const key of command.keys) bookings.set(key, "");
        break;
      case "open":
        state.isOpen = true;
        break;
      case "count":
        state.pausedUntil = time + command.pauseMs;
        return {
          cents: [...balances.values()].reduce((sum, cents) => sum + cents, 0),
          bookings: bookings.size,
        };
      case "confirm":
        state.pausedUntil = 0;
    }
    return undefined;
  },
  query: ({ isOpen, balances, bookings }, { account, transfers }: AccountQuery): AccountView => ({
    isOpen,
    cents: balances.get(account) ?? 0,
    booked: transfers.filter((id) => bookings.has(bookingKey(id, account))),
  }),
});
