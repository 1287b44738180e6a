import {
  createCoordinator,
  type Outcome,
  openReplicatedKeyValues,
  type ReplicatedKeyValues,
  type Step,
} from "@coterie/commit";
import { Rendezvous } from "@coterie/hashing";
import type { Host, NodeId, Wait } from "@coterie/host";
import type { OpenLog } from "../../node/consensus.ts";
import type { Transfer } from "./transfers.ts";

/** Each branch keeps its accounts in its own replicated store. */
export const branches = ["east", "south", "west"] as const;
const attemptsMax = 100;
const stepsMax = 20_000;

/** Accounts that start with a balance of 0 and can be overdrawn. So the sum of all balances must always be 0. */
export interface Bank extends AsyncDisposable {
  /** Books a transfer at both branches atomically. Repeating it has no effect. Throws if the outcome is unknown. */
  transfer(transfer: Transfer, wait: Wait): Promise<void>;
  /** The sum of these accounts' balances in one consistent snapshot, in cents. */
  sum(accounts: readonly string[], wait: Wait): Promise<number>;
  /** The balance of an account, and which of these transfers are booked on it. */
  account(name: string, transfers: readonly string[]): Promise<{ cents: number; booked: readonly string[] }>;
  /** The steps of the latest transactions in which this node took part. */
  readonly steps: readonly Step[];
}

/** Opens this node's replica of each branch, and a coordinator for transactions between them. */
export async function openBank(host: Host, log: OpenLog, voters: readonly NodeId[]): Promise<Bank> {
  const common = { log, voters };
  await using parts = new AsyncDisposableStack();
  const stores = new Map<string, ReplicatedKeyValues>();
  for (const name of branches)
    stores.set(name, parts.use(await openReplicatedKeyValues(host, { ...common, name })));
  // Decisions are replicated too, so that no transaction is blocked by a stopped coordinator.
  const coordinator = parts.use(
    await createCoordinator(host, {
      ...common,
      termination: "replicated",
      participants: [...stores.values()],
    }),
  );
  const steps: Step[] = [];
  coordinator.on("step", (step) => {
    steps.push(step);
    if (steps.length > stepsMax) steps.splice(0, stepsMax / 2);
  });
  const placement = new Rendezvous([...branches]);
  const branchOf = (account: string): ReplicatedKeyValues => stores.get(placement.owner(account)!)!;
  const opened = parts.move();

  return {
    steps,
    async transfer({ id, from, to, cents }, wait) {
      const outcome = await coordinator.transaction(
        async (tx) => {
          for (const [account, change] of [
            [from, -cents],
            [to, cents],
          ] as const) {
            const branch = tx.on(branchOf(account));
            // A client that gets no response repeats the transfer, possibly through another node. It must not be booked twice.
            if ((await branch.get(booking(id, account))) !== undefined) return;
            await branch.put(booking(id, account), change);
            await branch.put(balance(account), ((await branch.get<number>(balance(account))) ?? 0) + change);
          }
        },
        { ...wait, attemptsMax },
      );
      if (outcome.status !== "committed") throw failure(outcome);
    },
    async sum(accounts, wait) {
      const outcome = await coordinator.transaction(
        async (tx) => {
          const all = accounts.map((account) => tx.on(branchOf(account)).get<number>(balance(account)));
          return (await Promise.all(all)).reduce<number>((sum, cents = 0) => sum + cents, 0);
        },
        { ...wait, attemptsMax },
      );
      if (outcome.status !== "committed") throw failure(outcome);
      return outcome.result!;
    },
    async account(name, transfers) {
      const branch = branchOf(name);
      const found = await Promise.all(transfers.map((id) => branch.get(booking(id, name))));
      const cents = (await branch.get<number>(balance(name))) ?? 0;
      return { cents, booked: transfers.filter((_, i) => found[i] !== undefined) };
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

function failure(outcome: Exclude<Outcome<unknown>, { status: "committed" }>): Error {
  const why = outcome.status === "aborted" && outcome.error !== undefined ? `, ${outcome.error}` : "";
  return new Error(`${outcome.status}: ${outcome.reason}${why}`);
}

const balance = (account: string): string => `balance/${account}`;
const booking = (transfer: string, account: string): string => `booked/${transfer}/${account}`;
