import type { Random } from "@coterie/node-kit";
import type { HeldMessage } from "@coterie/queue/internal";
import type { InvalidInputError } from "@coterie/service-kit/internal";
import type { TaskMessage } from "../stored-tasks.ts";

/** With the delays below, this many refusals take about three hours. */
const refusalsMax = 60;
/** How long a job may hold up others, if no caller's schema has accepted its input. */
const rawMsMax = 600_000;
const delayMsMin = 1_000;
const delayMsMax = 300_000;
const growth = 1.25;

/** The job's stored error carries the count, so that all workers share it, and a restart keeps it. */
const storedCount = /^Refusal (\d+) of \d+, in attempt (\d+): /;

/** A worker cannot know whether another release of the application accepts an input. So it returns the job, until too many refusals follow each other. */
export class RefusedInputs {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the job to its queue without a failure. The `last` refusal fails it permanently instead. */
  add(message: HeldMessage<TaskMessage<unknown>>, error: InvalidInputError): "first" | "repeated" | "last" {
    const { attempt, failures, cause, body, declined } = message;
    const [, stored, storedAttempt] = storedCount.exec(cause?.message ?? "") ?? [];
    const inRow = Number(storedAttempt) === attempt - 1 ? Number(stored) : 0;
    const count = 1 + inRow;
    const leftMs = body.raw ? rawMsMax - (declined?.forMs ?? 0) : Number.POSITIVE_INFINITY;
    if (count >= refusalsMax || (leftMs <= 0 && this.#holdsUpOthers(message))) {
      message.decline(error, Number.POSITIVE_INFINITY).catch(() => {});
      return "last";
    }
    const delayMs = Math.min(delayMsMax, delayMsMin * growth ** (attempt - failures - 1));
    const text = `Refusal ${count} of ${refusalsMax}, in attempt ${attempt}: ${error.message}`;
    const shown = Object.assign(new Error(text), { name: error.name, code: error.code, stack: undefined });
    // Jobs that returned together would find the accepting worker busy with the first of them.
    const spreadMs = Math.round(delayMs * (0.5 + this.#random.float()));
    message.decline(shown, leftMs > 0 ? Math.min(spreadMs, leftMs) : spreadMs).catch(() => {});
    return count === 1 ? "first" : "repeated";
  }

  #holdsUpOthers({ parent, body, declined }: HeldMessage<TaskMessage<unknown>>): boolean {
    return Boolean(declined?.blocksKey || parent || body.blocksRuns || body.replyTo || declined?.isAwaited);
  }
}
