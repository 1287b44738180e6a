import { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
import { OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Staged } from "@coterie/state-machine";
import { checkKey, fingerprintOf, type Key, type ShardAccess } from "@coterie/state-machine/internal";
import { ConflictError } from "../../errors.ts";
import type { Coordinator, Outcome } from "../../node/coordinator.ts";
import type { Transaction } from "../../node/running-transaction.ts";
import { KeyTaken, participantOf, type ShardOperation, type ShardParticipant } from "./shard-participant.ts";

export interface CommitAllOptions extends Wait {
  /** An idempotency key. A repeat of these commands has the first outcome, through any node. Default: none. */
  readonly key?: string | undefined;
}

const defaultMs = 10_000;
const pauseMsMax = 256;

/**
 * Adds commands to a transaction, next to its other participants. Each shard runs `check` when it votes. If it refuses, the outcome's
 * `error.cause` is a `RefusedError`. Throws `OptionError`.
 */
export function addStaged(transaction: Transaction, staged: readonly Staged[]): Promise<void> {
  return add(transaction, staged, undefined);
}

async function add(transaction: Transaction, staged: readonly Staged[], key: Key | undefined): Promise<void> {
  const targets = targetsOf(staged);
  await Promise.all(
    staged.map(({ command }, at) => transaction.on(targets[at]!)({ command, key } satisfies ShardOperation)),
  );
}

function targetsOf(staged: readonly Staged[]): ShardParticipant[] {
  if (!Array.isArray(staged))
    throw new OptionError("Pass a list of staged commands, such as [ledger.stage(command)].");
  return staged.map((one) => participantOf(one?.service, one?.shard));
}

/**
 * Applies staged commands in all their shards or in none. Once it has resolved, every read sees them. By default, it may take 10
 * seconds. Throws `RefusedError`, `KeyReusedError`, `TimeoutError`, `BusyError`, `OptionError`, `StoppedError`, or the signal's reason.
 * After an error with `mayCommit`, repeat it with the same key.
 */
export async function commitAll(
  coordinator: Pick<Coordinator, "transaction">,
  staged: readonly Staged[],
  options: CommitAllOptions = {},
): Promise<void> {
  refuseUnknown("commitAll", options, ["key", "signal", "timeoutMs"]);
  const { key, signal, timeoutMs = defaultMs } = options;
  checkKey(key);
  const shards = [...new Set(targetsOf(staged))].map(({ shard }) => shard);
  const [first] = shards;
  if (first === undefined) return;
  const held: Key | undefined = key === undefined ? undefined : [key, fingerprintOfAll(staged)];
  const endsAt = first.now() + timeoutMs;
  const left = (): Wait => ({ signal, timeoutMs: Math.max(1, endsAt - first.now()) });
  for (let pauseMs = 4, isHeld = false; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    signal?.throwIfAborted();
    const outcome = await coordinator
      .transaction((transaction) => add(transaction, staged, held), { ...left(), attemptsMax: 1 })
      .catch((error: unknown) => Promise.reject(isHeld ? undecided(error) : error));
    const { id, cause } = { id: outcome.transaction, cause: causeOf(outcome) };
    if (outcome.status === "committed" && outcome.unfinished.length === 0) return;
    if (outcome.status === "committed" || (cause instanceof KeyTaken && cause.outcome === "applied"))
      return awaitApplied(shards, { id, key }, left, endsAt);
    signal?.throwIfAborted();
    if (outcome.status === "in-doubt") throw undecided(outcome.reason);
    isHeld ||= cause instanceof KeyTaken;
    const isPassing =
      outcome.reason === "conflict" ||
      [KeyTaken, TimeoutError, ConflictError].some((Kind) => cause instanceof Kind);
    if (isPassing && first.now() + pauseMs < endsAt) await first.pause(pauseMs, signal);
    else if (isPassing || outcome.reason === "timeout")
      throw isHeld ? undecided(cause) : aborted(TimeoutError, cause);
    else if (outcome.reason === "stopped") throw isHeld ? undecided(cause) : aborted(StoppedError, cause);
    // A prepare that may have arrived is aborted all the same.
    else throw (cause as { mayCommit?: boolean }).mayCommit ? aborted(BusyError, cause) : cause;
  }
}

/** Differs from the fingerprint of any single command. */
function fingerprintOfAll(staged: readonly Staged[]): number {
  const commands = staged.map(({ service, shard, command }) => [participantOf(service, shard).name, command]);
  return fingerprintOf({ "coterie:transaction": commands });
}

/** The coordinator wraps the error of a participant's vote. */
function causeOf(outcome: Outcome<unknown>): unknown {
  if (outcome.status !== "aborted") return undefined;
  const { error } = outcome as { readonly error?: Error & { readonly code?: string } };
  return (error?.code === undefined ? error?.cause : undefined) ?? error ?? new Error(outcome.reason);
}

const textOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));

function aborted(Kind: typeof TimeoutError | typeof StoppedError | typeof BusyError, cause: unknown): Error {
  return new Kind(`The transaction was aborted, and has had no effect. ${textOf(cause)}`, { cause });
}

function undecided(cause: unknown): Error {
  const text = `The transaction may still commit. Repeat it only with the same key. ${textOf(cause)}`;
  return new TimeoutError(text, { cause, mayCommit: true });
}

/** The transaction has committed, but a read of a shard that still holds it would miss its commands. */
async function awaitApplied(
  shards: readonly ShardAccess[],
  transaction: { readonly id: string; readonly key: string | undefined },
  left: () => Wait,
  endsAt: number,
): Promise<void> {
  const awaitOne = async (shard: ShardAccess): Promise<void> => {
    while (await shard.read({ op: "holds", ...transaction }, left()))
      if (shard.now() < endsAt) await shard.pause(pauseMsMax, left().signal);
      else throw new Error(`${shard.name} still holds it.`);
  };
  await Promise.all(shards.map(awaitOne)).catch((cause: unknown) => {
    left().signal?.throwIfAborted();
    const text = `The transaction has committed, but not all shards have applied it yet. ${textOf(cause)}`;
    throw new TimeoutError(text, { cause, mayCommit: true });
  });
}
