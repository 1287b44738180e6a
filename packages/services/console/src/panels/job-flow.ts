// The jobs of a flow have consecutive ids, and each parent comes before its children.
import type { Queues } from "@coterie/queue";
import type { Section, TreeNode } from "../detail.ts";
import { errorCell, linkToJob, nameCell, progressCell, stateCell } from "./job-cells.ts";
import { type Job, readJob, readJobs } from "./job-search.ts";
import { inputOf, previewOf } from "./messages.ts";
import type { QueueReader } from "./queue-reader.ts";
import { here } from "./services.ts";

/** One page reads this many ids of a flow, and begins at most this many levels above its job. */
const idsMax = 100;
const levelsMax = 20;

/** The highest id that is kept of those that were added together with this job; 0: unknown. */
async function lastIdOfBatch({ history }: Queues, { putAt }: Job, signal: AbortSignal): Promise<number> {
  const page =
    putAt && (await history.search({ since: putAt, until: new Date(+putAt + 1), limit: 1, ...here(signal) }));
  return page?.messages[0]?.id ?? 0;
}

/** The tree of the job's flow; undefined if it has none. `from` is the first id of this page. */
export async function flowSection(
  reader: QueueReader,
  job: Job,
  from: number | undefined,
  signal: AbortSignal,
): Promise<Section | undefined> {
  const queues = await reader.queues(signal);
  if (job.parent === undefined) {
    // A first child would have the next id. A failed child loses its parent when it is deleted.
    const next = await readJob(queues, job.id + 1, signal);
    if (next && next.parent === undefined && (next.message || next.state !== "failed")) return undefined;
  }
  const jobs = new Map([[job.id, job]]);
  /** Adds the parents of a job, and returns the highest one. */
  const climb = async (start: Job): Promise<Job> => {
    let top = start;
    for (let level = 0; top.parent !== undefined && level < levelsMax; level++) {
      const parent = jobs.get(top.parent) ?? (await readJob(queues, top.parent, signal));
      if (parent === undefined) break;
      jobs.set(parent.id, parent);
      top = parent;
    }
    return top;
  };
  const top = await climb(job);
  const rootId = top.parent ?? top.id;
  const first = Math.max(rootId + 1, from ?? 0);
  const ids = Array.from({ length: idsMax + 1 }, (_, i) => first + i);
  const last = first + idsMax;
  const read = await readJobs(reader, ids, signal);
  const members: Job[] = [];
  // One batch may hold several flows. These ids are outside of this one.
  const foreign = new Set<number>();
  for (const one of read.filter((one) => one !== undefined)) {
    const { id, parent = 0, putAt } = one;
    if (parent >= rootId && !foreign.has(parent) && putAt?.getTime() === job.putAt?.getTime())
      members.push(one);
    else foreign.add(id);
  }
  if (members.length === 0 && job.parent === undefined) return undefined;
  const hasMore =
    members.at(-1)?.id === last || (foreign.size === 0 && (await lastIdOfBatch(queues, job, signal)) > last);
  for (const one of members) jobs.set(one.id, one);
  if (members[0] !== undefined) await climb(members[0]);

  const sorted = [...jobs.values()].sort((a, b) => a.id - b.id);
  const byParent = Map.groupBy(sorted, ({ parent = 0 }) => (jobs.has(parent) ? parent : 0));
  const nodeOf = (one: Job): TreeNode => ({
    cells: [
      nameCell(one),
      stateCell(one),
      one.state === "held" ? progressCell(one) : errorCell(one) || previewOf(inputOf(one)),
    ],
    isCurrent: one.id === job.id,
    children: byParent.get(one.id)?.map(nodeOf),
  });
  const more = { ...linkToJob(job.id), filters: { from: String(last) } };
  return {
    title: "Flow",
    summary: "A job starts when the jobs below it have ended. Jobs that are no longer kept are left out.",
    tree: byParent.get(0)?.map(nodeOf),
    links: [
      ...(from === undefined ? [] : [{ text: "First jobs of this flow", link: linkToJob(job.id) }]),
      ...(hasMore ? [{ text: "More jobs of this flow", link: more }] : []),
    ],
  };
}
