import type { Host } from "@coterie/node-kit";
import { type HandlerCall, ownHandler, runHandler } from "@coterie/node-kit/internal";
import { type Consumer, type Delivery, type Queue, reasonOf } from "@coterie/queue";
import { TaskFailedError } from "../errors.ts";
import type { FailedTaskContext } from "../options.ts";
import type { TaskMessage } from "../stored-tasks.ts";
import { startProcess } from "../task-spans.ts";
import { idempotencyKeyOf } from "../working/attempts.ts";

/** The queue in which the failures of a name wait for `onFailure`. */
export function failureQueueOf(name: string): string {
  return `${name}.failures`;
}

/** The command that fails a job also puts a copy into `queue`. So the hook runs at least once, whichever process crashes. */
export function consumeFailures<Input>(
  host: Host,
  queue: Queue<TaskMessage<Input>>,
  onFailure: (task: FailedTaskContext<Input>) => unknown,
  concurrency: number,
  warn: (text: string) => void,
): Consumer {
  const handle = async (message: Delivery<TaskMessage<Input>>): Promise<void> => {
    const { body, death, cause, reject } = message;
    if (death?.id === undefined)
      return warn(`${queue.name} had a message that is no failure, which is deleted.`);
    const { queue: name, id, reason, attempts } = death;
    const call = (): unknown =>
      onFailure({
        id,
        idempotencyKey: idempotencyKeyOf(message),
        ...(message.customId && { customId: message.customId }),
        input: body.input,
        error: new TaskFailedError(name, id, reason, attempts, "failed", cause),
      });
    const describe = (): HandlerCall => ({
      kind: "job-failure",
      name,
      id,
      attempt: message.attempt,
      input: body.input,
    });
    const span = startProcess(message);
    try {
      await runHandler(host, { describe, span }, call);
      span?.end();
    } catch (error) {
      span?.fail(error);
      warn(`onFailure of ${name} has thrown an error, and is called again later: ${reasonOf(error)}`);
      // The next call must get the job's error again, not the hook's.
      reject({ reason: reasonOf(error), cause }).catch(() => {});
    }
  };
  return queue.notify(ownHandler(handle), { concurrency });
}
