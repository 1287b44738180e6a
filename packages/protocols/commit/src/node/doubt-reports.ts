import { errorText, type Host } from "@coterie/node-kit";
import type { DoubtCause } from "../core/effects.ts";
import { isTakeover } from "../core/transaction-id.ts";
import type { InDoubt } from "../core/two-phase/participants-core.ts";
import type { Commit } from "../gen/commit.ts";

/** Time in doubt after which the operator is warned. */
const longMs = 10_000;
const repeatMs = 600_000;

/** Warns of transactions that stay in doubt, because they block others without any error. */
export class DoubtReports {
  readonly #host: Host;
  readonly #list: () => Iterable<InDoubt>;
  #cancel: (() => void) | undefined;
  #reportedAt = Number.NEGATIVE_INFINITY;
  #lostAt = Number.NEGATIVE_INFINITY;
  #unconfirmedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host, list: () => Iterable<InDoubt>) {
    this.#host = host;
    this.#list = list;
  }

  /** Called when a participant has prepared, or has found a prepared transaction. */
  watch(): void {
    const { clock } = this.#host;
    this.#cancel ??= clock.wake(clock.now() + longMs / 4, () => this.#check());
  }

  #check(): void {
    this.#cancel = undefined;
    const now = this.#host.clock.now();
    const doubts = [...this.#list()].filter(({ forcedTo }) => forcedTo === undefined);
    if (doubts.length > 0) this.watch();
    const long = doubts.filter(({ since }) => since + longMs <= now);
    const due = long.find(
      ({ since }) => since + longMs > this.#reportedAt || now >= this.#reportedAt + repeatMs,
    );
    if (due === undefined) return;
    this.#reportedAt = now;
    this.#host.warn(
      `Transaction ${due.transaction} has been in doubt at ${due.participant} for ${Math.round((now - due.since) / 1_000)} s, and holds its locks (${long.length} in doubt in all). ${advice(due, this.#host.id)} If that is impossible, ${byHand(this.#host.id)}`,
    );
  }

  /** Called when a participant on `node` asks for a decision that may be lost. */
  unanswerable(transaction: string, node: string, cause: DoubtCause): void {
    const now = this.#host.clock.now();
    if (now < this.#lostAt + repeatMs) return;
    this.#lostAt = now;
    this.#host.warn(
      `Transaction ${transaction} is in doubt and holds its locks, because ${explain(cause, this.#host.id)} ${byHand(node)}`,
    );
  }

  /** Called when the coordinator's decision contradicts the operator's. */
  contradicted(transaction: string, participant: string, commit: boolean): void {
    const [real, manual] = commit ? ["committed", "aborted"] : ["aborted", "committed"];
    this.#host.warn(
      `Transaction ${transaction} was ${real}, but a manual decision has ${manual} it at ${participant}. Repair the data of ${participant}.`,
    );
  }

  /** Called when a participant rejects a commit of which the node has no record. */
  unconfirmed(transaction: string, participant: string, error: unknown): void {
    const now = this.#host.clock.now();
    if (now < this.#unconfirmedAt + repeatMs) return;
    this.#unconfirmedAt = now;
    this.#host.warn(
      `${participant} has not confirmed the commit of ${transaction}, so the node tries again. Check that it reaches its primary server, and that its commit accepts an unknown transaction. Cause: ${errorText(error)}`,
    );
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = () => {};
  }
}

/** Ends with the condition under which an operator must decide. */
function explain(cause: DoubtCause, node: string): string {
  switch (cause) {
    case "lost-log":
      return `node ${node} no longer has the folder with its decision: it has started with an empty folder or a copy. Let newer transactions finish, and start the node with the original folder. If the folder is lost,`;
    case "forgotten":
      return `node ${node} has forgotten the participant's commits of that age. A failover may have brought the transaction back. To end it,`;
    case "unregistered":
      return "the log of decisions does not know it under this node's deployment. If it began under another name, start the node with that name. If another deployment uses the same node ids and database, leave it. If the log was replaced,";
    case "unknown":
      return "the deciding nodes cannot know its outcome: their folders are newer than the transaction or restored, or they have forgotten commits of that age. To end it,";
    case "other-acceptors":
      return `node ${node} has had other acceptors since the transaction began. Unless one of the new acceptors knows the decision,`;
  }
}

function advice({ coordinator, participant }: InDoubt, node: string): string {
  if (coordinator === node)
    return "This node coordinates it. Make sure that it reaches the other participants, and any other nodes that decide.";
  // A takeover waits only for a coordinator that responds, or for the log.
  return isTakeover(participant)
    ? `Keep a majority of the voters running. If node ${coordinator} runs, make sure that it reaches them and its databases.`
    : `Start node ${coordinator} with its folder, and any other nodes that decide.`;
}

/** A participant that the node no longer has cannot report its own doubts. */
export function warnOfRemoved(host: Host, names: readonly string[], unconfirmed: readonly Commit[]): void {
  const removed = unconfirmed
    .flatMap(({ participants }) => participants)
    .flatMap(({ node, name }) => (node === host.id && !names.includes(name) ? name : []));
  if (removed.length === 0) return;
  host.warn(
    `Node ${host.id} has unconfirmed commits for participants that it no longer has: ${[...new Set(removed)].join(", ")}. Their changes may still be prepared, with their locks. Start the node once with these participants, and close it cleanly.`,
  );
}

export function byHand(node: string): string {
  return `check the outcome at the other participants, and call coordinator.decide(doubt, "commit" or "abort") for each item of coordinator.inDoubt() without forcedTo on node ${node}.`;
}
