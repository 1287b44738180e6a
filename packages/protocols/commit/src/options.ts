import { type Chosen, chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId, type Wait } from "@coterie/ports";
import { shardsKey } from "@coterie/state-machine/internal";
import type { Termination } from "./core/commit-core.ts";
import type { DecisionCommand, DecisionCounts } from "./core/replicated/decision-machine.ts";
import type { Participant } from "./participants/participant.ts";
import { ShardParticipant } from "./participants/shards/shard-participant.ts";
import type { OpenLog } from "./replicated-log.ts";

type OpenDecisionLog = OpenLog<DecisionCommand, boolean | null, null, DecisionCounts>;

/** The replicated log that stores decisions. */
export type DecisionLog = Awaited<ReturnType<OpenDecisionLog>>;

/** Options of `createCoordinator`. Durations in milliseconds. */
export interface CoordinatorOptions {
  /** The databases and stores of this node. Transactions of all nodes can use them. Default: none. */
  readonly participants?: readonly Participant[];
  /**
   * What decides a transaction once all participants have prepared. Must be the same on all nodes. Default: `coordinator`.
   *
   * - `coordinator`: two-phase commit. Blocks while the coordinator is down.
   * - `replicated`: two-phase commit with the decisions in a replicated log (`log`, `voters`). Blocks only while
   * the log has no majority.
   * - `paxos`: Paxos Commit. Blocks only while no majority of the `acceptors` can be reached.
   * - `quorum`: three-phase commit with a quorum. Blocks only while no majority of the transaction's nodes, including the
   * coordinator's node, can communicate. Needs at least three nodes.
   * - `skeen-synchronous`: three-phase commit as originally described, which is NOT SAFE UNDER PARTITIONS.
   */
  readonly termination?: Termination;
  /** Paxos Commit: the nodes that decide. 2F + 1 acceptors tolerate F failures. All nodes must list the same ones, in any order. */
  readonly acceptors?: readonly NodeId[];
  /** Opens the replicated log: `createRaft`, or another function that returns a `ReplicatedLog`. */
  readonly log?: OpenDecisionLog;
  /**
   * The first members of the replicated log, the same on all of them. A node that is not listed asks these nodes for decisions.
   * With an empty list and `log`, the node finds the members in its folder, or waits for `addVoter`.
   */
  readonly voters?: readonly NodeId[];
  /** Time limit from the start of a transaction to its decision. Default: 10,000. */
  readonly timeoutMs?: number;
  /** Time after which an unanswered message is sent again. It is at least two round trips, and grows. Default: 200. */
  readonly resendIntervalMs?: number;
  /** Maximum number of open transactions of this node. Default: 10,000. */
  readonly transactionsMax?: number;
  /** Number of transactions with a key whose outcome is remembered; the oldest are discarded first. Default: 100,000. */
  readonly keysMax?: number;
}

export interface TransactionOptions extends Wait {
  /**
   * Idempotency key, for example an order number. A transaction with this key is committed at most once, even after a crash:
   * later calls return the first outcome without running the work. Default: none.
   */
  readonly key?: string | undefined;
  /**
   * When `transaction` resolves. `everywhere`: once all participants have committed, so that every later read sees the new
   * state. `decided`: as soon as the decision is final. Later transactions of this coordinator wait for the commit, until
   * this transaction's `timeoutMs` is over. All other readers may see the old state. Default: `everywhere`.
   */
  readonly answer?: "everywhere" | "decided" | undefined;
  /**
   * Maximum number of attempts when the transaction conflicts with others. Each attempt calls the work function again. By
   * default, there are up to 20 attempts. Unless there is a `key`, they repeat the recorded operations instead of the function,
   * and succeed only if these return the same results.
   */
  readonly attemptsMax?: number | undefined;
}

const values: readonly Termination[] = ["coordinator", "replicated", "paxos", "quorum", "skeen-synchronous"];

function isNodeList(value: unknown): boolean {
  return Array.isArray(value) && value.every(isNodeId) && new Set(value).size === value.length;
}

const noLog: OpenDecisionLog = () =>
  Promise.reject(
    new OptionError('termination: "replicated" needs the option log on every voter, for example createRaft.'),
  );

const coordinatorTable: OptionTable<CoordinatorOptions> = {
  participants: { default: [], is: [Array.isArray, "be a list of participants"] },
  termination: { default: "coordinator", oneOf: values },
  acceptors: { default: [], is: [isNodeList, "be a list of node ids, each once"] },
  log: { default: noLog, is: [(value) => typeof value === "function", "be a function such as createRaft"] },
  voters: { default: [], is: [isNodeList, "be a list of node ids, each once"] },
  timeoutMs: { default: 10_000 },
  resendIntervalMs: { default: 200 },
  transactionsMax: { default: 10_000, whole: true },
  keysMax: { default: 100_000, whole: true },
};

export function chooseCoordinatorOptions(options: CoordinatorOptions): Chosen<CoordinatorOptions> {
  const chosen = chooseOptions("createCoordinator", options, coordinatorTable);
  const { termination, acceptors, voters, log } = chosen;
  if ((termination === "paxos") !== acceptors.length > 0)
    throw new OptionError('Paxos Commit needs both termination: "paxos" and acceptors, a list of node ids.');
  if (
    (termination === "replicated") !== (voters.length > 0 || log !== noLog) ||
    (log !== noLog && options.voters === undefined)
  )
    throw new OptionError(
      'Decisions in a replicated log need termination: "replicated", voters on all nodes, and log (such as createRaft) on the voters.',
    );
  if (chosen.participants.some((participant) => shardsKey in Object(participant)))
    throw new OptionError(
      "participants contains a service. List its shards with ...participantsOf(service).",
    );
  if (chosen.participants.some((participant) => participant instanceof Promise))
    throw new OptionError(
      "participants contains a promise. Await the call that opens it, such as openKeyValues.",
    );
  const shared = chosen.participants.find((participant) => participant.shared);
  if (shared !== undefined && (termination === "quorum" || termination === "skeen-synchronous"))
    throw new OptionError(
      `${shared.name} is shared by several nodes, which termination: "${termination}" does not support. Use "replicated" or "paxos".`,
    );
  const shard = chosen.participants.find((participant) => participant instanceof ShardParticipant);
  if (shard !== undefined && termination !== "replicated")
    throw new OptionError(
      `${shard.name} is a replicated group, so any node must be able to finish its transactions. Use termination: "replicated".`,
    );
  const names = new Set<string>();
  for (const { name } of chosen.participants) {
    if (!isNodeId(name))
      throw new OptionError(`A participant's name must match [A-Za-z0-9._-]{1,64}, not ${String(name)}.`);
    if (names.has(name))
      throw new OptionError(`Two participants are named ${name}: give each a unique name.`);
    names.add(name);
  }
  return chosen;
}

const keyLengthMax = 1_024;

const transactionTable: OptionTable<Omit<TransactionOptions, "signal">> = {
  key: {
    default: "",
    is: [
      (value) => typeof value === "string" && value.length <= keyLengthMax,
      `be a string of at most ${keyLengthMax} characters`,
    ],
  },
  answer: { default: "everywhere", oneOf: ["everywhere", "decided"] },
  attemptsMax: { default: 1, whole: true },
  timeoutMs: { default: 10_000 },
};

export interface TransactionLimits extends Chosen<Omit<TransactionOptions, "signal" | "attemptsMax">> {
  readonly attemptsMax: number | undefined;
  readonly signal: AbortSignal | undefined;
}

export function chooseTransactionOptions(options: TransactionOptions, timeoutMs: number): TransactionLimits {
  if (typeof options !== "object" || options instanceof AbortSignal)
    throw new OptionError(
      "The second argument of transaction must be an object, such as { timeoutMs, signal }.",
    );
  const { signal, ...given } = options ?? {};
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw new OptionError("signal must be an AbortSignal.");
  const limits = { ...given, timeoutMs: given.timeoutMs ?? timeoutMs };
  const chosen = chooseOptions("transaction", limits, transactionTable);
  return {
    ...chosen,
    // The log's UTF-8 cannot hold half of a surrogate pair. JSON escapes it, and a noncharacter sets the result apart.
    key: chosen.key.isWellFormed() ? chosen.key : `\uffff${JSON.stringify(chosen.key)}`,
    attemptsMax: given.attemptsMax,
    signal,
  };
}
