// The names of the queues in which the outcomes of tasks wait for their runs.
import type { Access, Right } from "@coterie/service-kit/internal/gateway";
import { defaultPrefix } from "../../options.ts";
import { keyOf } from "../state.ts";

const start = "coterie.workflow-results.";
const hashOf = (prefix: string): string => keyOf(prefix).slice(0, 8);

/** The one queue for all types. Stored jobs may report to it, and a token may allow only this queue. */
export const sharedReportQueue = (prefix: string): string => `workflow-results-${hashOf(prefix)}`;

/** A gateway checks scopes by this name. So it has as much of the prefix as fits into the name of a local queue. */
export function reportQueueOf(type: string, prefix: string = defaultPrefix): string {
  if (prefix === defaultPrefix) return start + type;
  return `${start}${type}:${hashOf(prefix)}:${prefix.split("@", 1)[0]!.slice(0, 128).toWellFormed()}`;
}

/** Whether the queue has the reports of a type for which the token has this right. */
export function allowsReports(access: Access, right: Right, queue: string): boolean {
  if (!queue.startsWith(start)) return false;
  const [type, hash, ...prefix] = queue.slice(start.length).split(":");
  return (
    access.allows("objects", right, type!) &&
    (hash === undefined || access.allows("store", "write", prefix.join(":")))
  );
}
