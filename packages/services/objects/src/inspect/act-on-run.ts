import { type Deadline, type Host, TimeoutError } from "@coterie/node-kit";
import { OptionError, parseExactJson } from "@coterie/options";
import type { Store } from "@coterie/store";
import { nodeWiring } from "../node/create-objects.ts";
import { ObjectsNode } from "../node/objects-node.ts";
import { notFound } from "../workflows/methods.ts";
import { Reading } from "./reading.ts";
import type { RunOrder, RunOutcome } from "./views.ts";

/** A worker that was killed stays in the list until its lease ends, and the operator should hear of that soon. */
const answerMs = 6_000;

function callOf({ action, text, step, json, version }: RunOrder): [method: string, args: unknown[]] {
  if (action === "retry") return ["retry", [{ from: step ?? text, version }]];
  if (action === "resume") return ["resume", []];
  if (action === "cancel") return ["cancel", [text]];
  if (action === "end") return ["cancel", [text, { force: true }]];
  try {
    return ["send", [text, json === undefined ? undefined : parseExactJson(json)]];
  } catch (error) {
    if (error instanceof OptionError) throw error;
    throw new OptionError('The value of the event must be JSON, such as {"amount": 5} or "yes".');
  }
}

/** Calls a method of a run, without the workflow's definition. Throws the errors of that method. */
export async function actOnRun(
  host: Host,
  store: Store,
  order: RunOrder,
  deadline: Deadline,
): Promise<RunOutcome> {
  const { prefix, type, name, action, startedAt, id } = order;
  const [method, args] = callOf(order);
  const reading = new Reading(host.clock, store, deadline);
  const found = await reading.run(order);
  if (found === undefined) throw notFound(type, name);
  if (startedAt !== undefined && found.run.startedAt !== startedAt)
    throw new OptionError(`Nothing was changed, because "${name}" is now the id of a newer run.`);
  const hasWorker = (await reading.placement(prefix)).newest(type) > 0;
  if (!hasWorker && (action === "retry" || action === "resume"))
    throw new OptionError(
      `Nothing was changed, because this needs the code of ${type}, and no running process has it. Start a worker, then try again.`,
    );
  const { signal, timeoutMs = answerMs } = deadline.rest(answerMs);
  const setup = { wire: nodeWiring, isForAnyWorkflow: true };
  const objects = await ObjectsNode.start(host, store, {}, { prefix, runs: false, signal, timeoutMs }, setup);
  try {
    const isDone = await objects.call(type, name, method, args, { ...deadline.rest(answerMs), id });
    return { isDone: isDone === true, hasWorker };
  } catch (cause) {
    if (!(cause instanceof TimeoutError)) throw cause;
    throw new TimeoutError(
      `No worker of ${type} has answered in time, and the action may still take effect. Check that a worker runs, and that most voters are up.`,
      { cause, mayCommit: true },
    );
  } finally {
    objects.stop();
  }
}
