import type { Request } from "../calls/messages.ts";
import { disconnectMethod } from "../connections.ts";
import { limiterName } from "../runtime.ts";

/** How much of a full store's reserve a commit may fill. The closer it is to freeing space, the more it gets. */
export const shares = {
  /** Alarms, and calls from running work. Handlers have the same share for their own writes. */
  work: 0.5,
  /** Runs that have started. */
  run: 0.55,
  /** Events. Unlike a step, a refused event is not repeated. */
  event: 0.75,
  /** The first in the line of runs whose share is full. */
  favoured: 0.85,
  /** The end of a run, its cancellation, and the slots of limits. */
  end: 0.95,
  /** Deletions, and the list of workers. */
  whole: 1,
} as const;

/** The share of a call, or without a request that of an alarm. New work gets none. */
export function shareOf(request: Request | undefined, name: string, isRun: boolean): number {
  const method = request?.method;
  if (!isRun || method === "start")
    return request === undefined || request.usesReserve || method === disconnectMethod ? shares.work : 0;
  if (method === "send") return shares.event;
  return name === limiterName || method === "cancel" || method === "_cancelChild" ? shares.end : shares.run;
}
