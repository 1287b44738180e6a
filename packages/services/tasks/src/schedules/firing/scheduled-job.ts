import type { Random } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Queue } from "@coterie/queue";
import { drawKey } from "@coterie/service-kit/internal";
import { endSend, startSend, withTrace } from "../../task-spans.ts";
import type { ScheduleRecord } from "../records/record-kinds.ts";

type Source = Pick<ScheduleRecord, "identity" | "declaration">;

export function keyOfJobs({ identity, declaration: { key, overlap } }: Source): string | undefined {
  return key ?? (overlap === "allow" ? undefined : `every ${identity}`);
}

/** Adds the job of a schedule for the time `at`, and returns its number. */
export function addJob(
  queue: Queue<unknown>,
  random: Random,
  source: Source,
  { at, ...options }: Wait & { readonly at: number; readonly id?: string; readonly rememberMs?: number },
  isMadeUp = false,
): Promise<number> {
  const { input, catchUp, priority, ttlMs, tags, overlap, isRaw } = source.declaration;
  const span = startSend(queue.name, null);
  const about = catchUp === "none" && !isMadeUp ? {} : { scheduledAt: new Date(at) };
  const raw = isRaw && { raw: true as const, ...(overlap === "skip" && { blocksRuns: true as const }) };
  const body = withTrace({ input, idempotencyKey: drawKey(random), ...about, ...raw }, span?.context);
  return endSend(
    span,
    queue.put(body, { ...options, key: keyOfJobs(source), priority, ttlMs, tags, keep: true }),
  );
}
