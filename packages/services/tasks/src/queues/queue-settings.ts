import type { Deadline } from "@coterie/node-kit";
import type { QueueOptions, Queues } from "@coterie/queue";
import { type AnyTaskDefinition, isDefinition, nameOf } from "../definition.ts";

export interface ConfigureOptions extends QueueOptions {
  /** The options whose overrides end. They return to the definition's values, or to their defaults. Default: none. */
  readonly reset?: readonly (keyof QueueOptions)[] | undefined;
}

/** Marks options as all those of a definition, so that the queue resets the ones that have left it. */
export function asDeclared(declared: QueueOptions): QueueOptions & { readonly declared: QueueOptions } {
  return { ...declared, declared };
}

export async function configure(
  queues: Queues,
  task: string | AnyTaskDefinition,
  given: ConfigureOptions,
  time: Deadline,
): Promise<void> {
  const open = (options: ConfigureOptions): Promise<unknown> =>
    queues.open(nameOf(task), { ...options, ...time.left });
  if (!isDefinition(task)) return void (await open(given));
  const defined = Object.keys(task.queueOptions) as (keyof QueueOptions)[];
  const hasGiven = Object.keys(given).length > 0;
  // Next to given options, a definition without any only names the job.
  if (defined.length > 0 || !hasGiven) await open({ ...asDeclared(task.queueOptions), ...given });
  // The queue has skipped the values that equal the definition's, even if the caller wants them back.
  if (hasGiven) await open(given);
  else if (defined.length > 0) await open({ reset: defined });
}
