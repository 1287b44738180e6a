import { numberText } from "../format.ts";
import type { Panel, Problem } from "../panel.ts";
import type { QueueReader } from "./queue-reader.ts";

/** The history has a step for each minute. */
const minutes = 10;
/** A backlog that has grown by less is noise. */
const growthMin = 20;
const growthShareMin = 0.1;

/** Both halves of the time must show growth, so that one large batch that is being worked off does not count. */
async function backlogProblems(reader: QueueReader, signal: AbortSignal): Promise<Problem[]> {
  // A queue that is paused, or has no consumer, has a problem of its own.
  const served = (await reader.all(signal)).filter(
    ({ kind, counts }) =>
      kind === "work" && counts.ready >= growthMin && !counts.isPaused && counts.held + counts.consumers > 0,
  );
  const history = served.length > 0 ? await reader.cluster.metricsHistory?.({ signal }) : undefined;
  const places = [-1 - minutes, -1 - minutes / 2];
  if (history === undefined || places.some((at) => !history.steps.at(at)?.seenMs)) return [];
  const backlogs = new Map(history.queues.map(({ name, backlog }) => [name, backlog]));
  return served.flatMap(({ name, counts: { ready } }) => {
    const [first = ready, middle = ready] = places.map((at) => backlogs.get(name)?.at(at));
    if (first >= middle || middle >= ready || ready - first < Math.max(growthMin, growthShareMin * first))
      return [];
    return {
      text: `The backlog of ${name} has grown from ${numberText(first)} to ${numberText(ready)} jobs in ${minutes} minutes. Add workers, raise their concurrency, or find out why the jobs are slow.`,
      link: { panel: "History", filters: { queue: name } },
      isMinor: true,
    };
  });
}

/** Adds the queues whose workers do not keep up to the problems of a panel. */
export function withBacklog(panel: Panel, reader: QueueReader): Panel {
  return {
    ...panel,
    async problems(signal) {
      const [own = [], growing] = await Promise.all([
        panel.problems?.(signal),
        backlogProblems(reader, signal),
      ]);
      return [...own, ...growing];
    },
  };
}
