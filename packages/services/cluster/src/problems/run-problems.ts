import type { Deadline } from "@coterie/node-kit";
import { HeldSlots, Reading } from "@coterie/objects/internal";
import { defaultPrefix, type Views } from "@coterie/objects/internal/remote";
import type { Clock } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { counted, type ListedProblem, shortened } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";

/** A failed run is kept, also if it should not be retried. After this time, it is a minor problem. */
const urgentMs = 86_400_000;
/** After this time, it is no longer listed, because nothing but a retry would end the entry. */
const listedMs = 7 * urgentMs;
/** Counts of runs and alarms stop at this number. */
const countMax = 1_000;
const namedMax = 5;

const nameOf = ({ prefix, type }: Views.TypeAddress): string =>
  prefix === defaultPrefix ? type : `${type} (${prefix})`;

export const strandedAdvice = (isWorkflow: boolean): string =>
  `Start a worker that does. If the code is gone, ${isWorkflow ? 'end the runs in the console, or with "runs cancel NAME ID --force"' : "define the type with its last version and an onAlarm that calls object.delete()"}.`;

/** What needs attention in one workflow, or in one type of objects. */
export function* typeProblems(health: Views.TypeHealth, now: number): Iterable<ListedProblem> {
  const { prefix, type, isWorkflow, workers, failed, lastFailed, blocked, lastBlocked, stranded, parked } =
    health;
  const name = nameOf(health);
  const problem = (kind: string, text: string): ListedProblem => ({
    kind,
    about: isWorkflow ? "workflow" : "object",
    name: type,
    prefix,
    text,
  });
  const some = (count: number, one: string, many: string): string => {
    const things = counted(count, isWorkflow ? "run" : "object");
    return `${count < countMax ? "" : "At least "}${things} of ${name} ${count === 1 ? one : many}`;
  };
  const quoted = (count: number, run: Views.RunRow | undefined): string =>
    run?.error === undefined
      ? ""
      : `${count === 1 ? "" : ", the latest"} with “${shortened(run.error, 160)}”`;
  const { stuck, orphaned = 0 } = health;
  const failedMs = now - (lastFailed?.endedAt ?? now);
  if (failed > 0 && failedMs <= listedMs)
    yield {
      ...problem(
        "failed-runs",
        `${some(failed, "has", "have")} failed${quoted(failed, lastFailed)}. Remove the cause, then retry.`,
      ),
      isMinor: failed < countMax && failedMs > urgentMs,
      target: failed === 1 ? lastFailed?.name : undefined,
    };
  if (blocked > 0)
    yield {
      ...problem(
        "blocked",
        `${some(blocked, "is", "are")} blocked${quoted(blocked, lastBlocked)}. Correct the code, or use "runs retry NAME ID", "runs resume NAME ID" for a parked run, or "runs cancel NAME ID --force", which undoes nothing.`,
      ),
      target: blocked === 1 ? lastBlocked?.name : undefined,
    };
  if (stranded > 0)
    yield problem(
      "stranded",
      `${some(stranded, "is", "are")} due, but no running process ${workers === 0 ? `defines ${type}` : "has a version that is new enough"}. ${strandedAdvice(isWorkflow)}`,
    );
  else if (orphaned > 0)
    yield {
      ...problem(
        "stranded",
        `${some(orphaned, "is", "are")} open, but no running process defines ${type}. ${strandedAdvice(true)}`,
      ),
      isMinor: true,
    };
  if (stuck)
    yield {
      ...problem(
        "stuck-runs",
        `${some(stuck.count, "is", "are")} stuck. ${stuck.reason} Remove the cause, or cancel.`,
      ),
      target: stuck.name,
    };
  // A parked run already counts as blocked.
  if (parked > 0 && !isWorkflow)
    yield problem(
      "blocked",
      `${some(parked, "has a parked alarm", "have parked alarms")}, because processes have failed while they ran onAlarm. Correct it, then set the alarm again.`,
    );
  if (!health.isIndexed) {
    const text = `The runs of ${name} are not indexed yet, so failed runs may be missing here. If this lasts, start a worker of ${type}.`;
    yield { ...problem("not-indexed", text), isMinor: true };
  }
}

/** The workflows whose runs get no slot, because the jobs of other runs only wait. */
export async function slotProblems(
  { clock, store, queues }: { readonly clock: Clock; readonly store: Store; readonly queues: Queues },
  types: readonly Views.TypeView[],
  deadline: Deadline,
): Promise<ListedProblem[]> {
  const reading = new Reading(clock, store, deadline);
  const quoted = (id: string): string => JSON.stringify(shortened(id, 100));
  const problems: ListedProblem[] = [];
  for (const view of types.filter(({ isWorkflow }) => isWorkflow)) {
    const found = await new HeldSlots(reading, view, (id) =>
      queues.inspect(id, { consistency: "stale", ...deadline.rest() }),
    ).find();
    if (found === undefined) continue;
    const { holders, waiter } = found;
    const more = holders.length > namedMax ? ` and ${holders.length - namedMax} more` : "";
    problems.push({
      kind: "held-slots",
      about: "workflow",
      name: view.type,
      prefix: view.prefix,
      target: holders[0],
      text: `Runs of ${nameOf(view)}, such as ${quoted(waiter)}, have waited for a slot for over 30 minutes. Their slots are held by runs whose jobs only back off or are postponed: ${holders.slice(0, namedMax).map(quoted).join(", ")}${more}. Remove the cause, or cancel these runs. To put the limit on the job, remove it from the workflow, and set concurrencyMax in defineTask.`,
    });
  }
  return problems;
}
