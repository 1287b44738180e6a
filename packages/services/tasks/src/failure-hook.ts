import { type Consumer, type Delivery, type Queue, reasonOf } from "@coterie/queue";
import { TaskFailedError } from "./errors.ts";
import type { FailedTask } from "./options.ts";
import type { TaskMessage } from "./stored-tasks.ts";

/** The queue in which the failures of a name wait for `onFailure`. */
export function failureQueueOf(name: string): string {
  return `${name}.failures`;
}

/** The command that fails a task also puts a copy into `queue`. So the hook runs at least once, whichever process crashes. */
export function consumeFailures<Input>(
  queue: Queue<TaskMessage<Input>>,
  onFailure: (task: FailedTask<Input>) => unknown,
  concurrency: number,
  warn: (text: string) => void,
): Consumer {
  const handle = async ({ body, death, cause, reject }: Delivery<TaskMessage<Input>>): Promise<void> => {
    if (death?.id === undefined)
      return warn(`${queue.name} had a message that is no failure, which is deleted.`);
    const { queue: name, id, reason, attempts } = death;
    try {
      await onFailure({
        id,
        input: body.input,
        error: new TaskFailedError(name, id, reason, attempts, "failed", cause),
      });
    } catch (error) {
      warn(`onFailure of ${name} has thrown an error, and is called again later: ${reasonOf(error)}`);
      // The next call must get the task's error again, not the hook's.
      reject({ reason: reasonOf(error), cause }).catch(() => {});
    }
  };
  return queue.notify(handle, { concurrency });
}
