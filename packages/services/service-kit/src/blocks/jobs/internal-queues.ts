import { OptionError } from "@coterie/options";

/** A queue that Coterie keeps for itself. Its messages are not jobs. */
export interface InternalQueue {
  /** What the queue works for, if a worker of the user must consume it. Problems are reported under this name. */
  readonly owner?: QueueOwner;
}

export interface QueueOwner {
  readonly kind: "job" | "workflow";
  /** Empty for the queue that all workflows share. */
  readonly name: string;
  /** What the messages are, in the plural. */
  readonly label: string;
}

/** Users cannot give these names to jobs. The dead letters of queues named `coterie` and `replies` are not among them. */
export const isReservedQueue = (name: string): boolean => /^(coterie|replies)\.(?!dead$)/.test(name);

/**
 * Undefined for a queue of the user. `failureQueueOf` reads that option of another queue, because a user's own job may be named
 * `payment.failures`.
 */
export function internalQueueOf(
  queue: string,
  failureQueueOf: (name: string) => string | null | undefined,
): InternalQueue | undefined {
  const reports = /^(?:coterie\.workflow-results\.([^:]+)|workflow-results-[\da-f]{8}$)/.exec(queue);
  if (reports) {
    const name = reports[1] ?? "";
    return { owner: { kind: "workflow", name, label: `job outputs for runs${name && ` of ${name}`}` } };
  }
  if (isReservedQueue(queue) || queue.endsWith(".http-results")) return {};
  const name = queue.replace(/\.failures$/, "");
  if (name === queue || failureQueueOf(name) !== queue) return undefined;
  return { owner: { kind: "job", name, label: `onFailure calls of ${name}` } };
}

/** Throws `OptionError` if an operator must not delete or move the messages of one of these queues. */
export function demandRemovable(queues: readonly string[]): void {
  const queue = queues.find(
    (name) => !name.endsWith(".dead") && internalQueueOf(name, () => null)?.owner?.kind === "workflow",
  );
  if (queue !== undefined)
    throw new OptionError(
      `Nothing was changed, because runs wait for the job outputs in ${queue}, and would never end without them. Start a worker of the workflow, or cancel the runs.`,
    );
}
