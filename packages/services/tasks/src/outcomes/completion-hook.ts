import { asRunningWork, errorText } from "@coterie/node-kit";
import type { Delivery } from "@coterie/queue";
import { onAcknowledged } from "@coterie/queue/internal";
import type { CompletedTask } from "../options.ts";
import type { TaskMessage } from "../stored-tasks.ts";
import type { Attempts } from "../working/attempts.ts";

/** Calls `onCompleted` if the cluster counts this attempt. An error of the hook cannot fail the job any more. */
export function reportCompletion<Input, Output>(
  { name, warn }: Pick<Attempts, "name" | "warn">,
  message: Delivery<TaskMessage<Input>>,
  output: Promise<unknown>,
  onCompleted: (job: CompletedTask<Input, Output>) => unknown,
): void {
  onAcknowledged(message, () => {
    const { id, customId, attempt, body } = message;
    asRunningWork(async () =>
      onCompleted({
        id,
        ...(customId && { customId }),
        name,
        attempt,
        input: body.input,
        output: (await output) as Output,
      }),
    ).catch((error: unknown) =>
      warn(
        `onCompleted of ${name} has thrown an error, and the job stays completed: ${errorText(error, "stack")}`,
      ),
    );
  });
}
