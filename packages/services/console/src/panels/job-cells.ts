// How the lists and the page of a job show its parts.
import { shortened } from "../format.ts";
import type { Cell, Link, Row, TextCell, Tone } from "../panel.ts";
import { type Job, type JobState, jobsTitle } from "./job-search.ts";
import { detailsOf, identityOf, inputOf, previewOf } from "./messages.ts";

/** The word of @coterie/tasks for each state. */
export const stateNames: Readonly<Record<JobState, string>> = {
  waiting: "waiting",
  delayed: "delayed",
  held: "running",
  done: "completed",
  failed: "failed",
  cancelled: "cancelled",
  expired: "expired",
};

const tones: Partial<Record<JobState, Tone>> = { held: "lead", done: "good", failed: "bad", expired: "warn" };

export const linkToJob = (id: number): Link => ({ panel: jobsTitle, item: String(id) });

export const nameCell = ({ id, queue }: Job): TextCell => ({
  text: `${queue}\u00a0#${id}`,
  link: linkToJob(id),
});

export const stateCell = ({ state }: Job): TextCell => ({
  text: stateNames[state],
  as: "badge",
  tone: tones[state],
});

/** The first line of the latest error. It leads to the job's page, which has the stack. */
export function errorCell({ id, state, reason = "" }: Job): Cell {
  const text = shortened(reason.trim().split("\n", 1)[0]!, 120);
  if (text === "" || text === state) return "";
  return { text, tone: state === "failed" ? "bad" : "warn", link: linkToJob(id) };
}

/** A number from 0 to 1 is the fraction of the work that is done. */
export const fractionOf = ({ progress }: Job): number | undefined =>
  typeof progress === "number" && progress >= 0 && progress <= 1 ? progress : undefined;

export function progressCell(job: Job): Cell {
  const fraction = fractionOf(job);
  if (fraction !== undefined) return `${Math.round(100 * fraction)}\u00a0%`;
  return job.progress === undefined ? "" : previewOf(job.progress);
}

/** A row that begins with the job's name, and ends with its input. */
export function jobRow(job: Job, cells: readonly Cell[]): Row {
  const input = inputOf(job);
  return {
    ...(job.message ? identityOf(job.message) : { id: String(job.id) }),
    cells: [nameCell(job), ...cells, previewOf(input)],
    details: detailsOf(input),
  };
}
