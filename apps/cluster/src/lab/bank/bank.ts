import { commitAll, createCoordinator, participantsOf, type Step } from "@coterie/commit";
import { Rendezvous } from "@coterie/hashing";
import type { Host, NodeId, Wait } from "@coterie/host";
import { serveGroup } from "@coterie/log-engine";
import { Deadline } from "@coterie/node-kit";
import { RefusedError, type Staged } from "@coterie/state-machine";
import type { OpenLog } from "../../node/consensus.ts";
import { type Branch, bookingKey, branchMachine, type Refusal } from "./branch.ts";
import { LegacyImport } from "./legacy/import.ts";
import type { Transfer } from "./transfers.ts";

/** Each branch keeps its accounts in its own replicated group. */
export const branchNames = ["east", "south", "west"] as const;
const groupPrefix = "bank.";
const stepsMax = 20_000;
const defaultMs = 10_000;
/** How long a sum stops new transfers, once running transfers have disturbed it. */
const pauseMs = 500;

/** Accounts that start with a balance of 0 and can be overdrawn. So the sum of all balances must always be 0. */
export interface Bank extends AsyncDisposable {
  /** Books a transfer at both branches atomically. Repeating its id has no effect. Throws if the outcome is unknown. */
  transfer(transfer: Transfer, wait: Wait): Promise<void>;
  /** The sum of all balances at one moment, in cents. */
  sum(wait: Wait): Promise<number>;
  /** The balance of an account, and which of these transfers are booked on it. */
  account(name: string, transfers: readonly string[]): Promise<{ cents: number; booked: readonly string[] }>;
  /** The steps of the latest transactions in which this node took part. */
  readonly steps: readonly Step[];
}

export interface BankOptions {
  /** The cluster's first voters. Empty on a node that has joined later. */
  readonly voters: readonly NodeId[];
  /** Opens a group that follows the cluster's members. */
  readonly log: OpenLog;
  /** Opens a group that keeps its first voters, as the stores of earlier releases did. */
  readonly legacyLog: OpenLog;
}

const isRefusal = (error: unknown, reason: Refusal): boolean =>
  error instanceof RefusedError && error.reason === reason;

/** Opens this node's replica of each branch, and a coordinator for transactions between them. It waits for no other node. */
export async function openBank(host: Host, { voters, log, legacyLog }: BankOptions): Promise<Bank> {
  await using parts = new AsyncDisposableStack();
  const branches = new Map<string, Branch>();
  for (const name of branchNames) {
    const group = `${groupPrefix}${name}`;
    branches.set(
      name,
      parts.use(await serveGroup(host, { group, voters, log, stateMachine: branchMachine })),
    );
  }
  const legacy = await LegacyImport.find(host, { branches, voters, log: legacyLog });
  // Decisions are replicated too, so that no transaction is blocked by a stopped coordinator.
  const coordinator = parts.use(
    await createCoordinator(host, {
      voters,
      log: async (on, options) => legacy.withDecisions(await log(on, options)),
      termination: "replicated",
      participants: [...participantsOf(...branches.values()), ...legacy.participants],
    }),
  );
  parts.use(legacy.start());
  const steps: Step[] = [];
  coordinator.on("step", (step) => {
    const { participant } = step;
    steps.push(participant ? { ...step, participant: participant.replace(groupPrefix, "") } : step);
    if (steps.length > stepsMax) steps.splice(0, stepsMax / 2);
  });
  const placement = new Rendezvous([...branchNames]);
  const branchOf = (account: string): Branch => branches.get(placement.owner(account)!)!;
  const opened = parts.move();

  /** Waits until the branches are open, and repeats `work` while one of them is busy. */
  async function run<Result>(
    wait: Wait,
    work: (deadline: Deadline, attempt: number) => Promise<Result>,
  ): Promise<Result> {
    const deadline = new Deadline(host.clock, wait, defaultMs);
    await deadline.race(legacy.done, "The bank is not open yet, because it waits for other nodes.");
    for (let attempt = 0; ; attempt++) {
      try {
        return await work(deadline, attempt);
      } catch (error) {
        if (!isRefusal(error, "busy")) throw error;
      }
      await deadline.pause("A branch is busy with other transfers.");
    }
  }

  return {
    steps,
    async transfer({ id, from, to, cents }, wait) {
      const stage = (account: string, other: string, change: number): Staged =>
        branchOf(account).stage({ op: "book", key: bookingKey(id, account), account, other, cents: change });
      const staged = [stage(from, to, -cents), stage(to, from, cents)];
      await run(wait, (deadline) => commitAll(coordinator, staged, deadline.rest())).catch(
        (error: unknown) => {
          if (!isRefusal(error, "taken")) throw error;
        },
      );
    },
    // If all branches confirm their counts, all counts held between the two rounds, and no transfer was booked on only one side.
    sum: (wait) =>
      run(wait, async (deadline, attempt) => {
        const all = [...branches.values()];
        const count = { op: "count", pauseMs: attempt === 0 ? 0 : pauseMs } as const;
        const counts = await Promise.all(all.map((branch) => branch.propose(count, deadline.rest())));
        await Promise.all(
          all.map((branch, at) =>
            branch.propose({ op: "confirm", bookings: counts[at]!.bookings }, deadline.rest()),
          ),
        );
        return counts.reduce((sum, found) => sum + found!.cents, 0);
      }),
    async account(account, transfers) {
      const { cents, booked } = await run({}, (deadline) =>
        branchOf(account).read({ account, transfers }, deadline.rest()),
      );
      return { cents, booked };
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}
