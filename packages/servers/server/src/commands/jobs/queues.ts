import { askGateway, type GatewayOptions } from "../../client/gateway.ts";
import { sayResult } from "../../terminal.ts";
import { table } from "../table.ts";

interface QueueRow {
  readonly name: string;
  /** Only for an internal queue. */
  readonly purpose?: string;
  readonly counts: Readonly<Record<"ready" | "waiting" | "held" | "consumers" | "bytes", number>> & {
    readonly isPaused: boolean;
  };
}

const results = {
  retry: "retried",
  purge: "deleted",
  move: "moved",
  pause: "paused",
  resume: "resumed",
} as const;

export async function countJobs(options: GatewayOptions): Promise<void> {
  const all: QueueRow[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: { queues: QueueRow[]; next?: string } = await askGateway(options, {
      method: "GET",
      path: ["queues"],
      query: { after, limit: 1_000 },
    });
    all.push(...page.queues);
    after = page.next;
  }
  const rows = all.map(({ name, purpose, counts: { ready, waiting, held, consumers, bytes, isPaused } }) => [
    purpose ? `${name} (${purpose})` : name,
    ready + waiting,
    held,
    consumers,
    bytes,
    isPaused ? "yes" : "",
  ]);
  sayResult(options.json, all, table(["queue", "waiting", "running", "workers", "bytes", "paused"], rows));
}

export async function changeQueue(
  name: string,
  action: keyof typeof results,
  options: GatewayOptions,
  query: Readonly<Record<string, string | number | undefined>> = {},
): Promise<void> {
  const isBulk = action !== "pause" && action !== "resume";
  const request = { method: "POST", path: ["queues", name, action], query, isOnce: isBulk, isSlow: isBulk };
  const answer = await askGateway<{ count: number } | undefined>(options, request);
  const result = results[action];
  sayResult(
    options.json,
    { name, [result]: answer?.count ?? true },
    answer ? `${result} ${answer.count}` : result,
  );
}

export async function showQueueOptions(name: string, options: GatewayOptions): Promise<void> {
  const found = await askGateway<{ options: object; origins: Record<string, string> }>(options, {
    method: "GET",
    path: ["queues", name, "options"],
  });
  const rows = Object.entries(found.options).map(([option, value]) => [
    option,
    String(value ?? "") || "none",
    found.origins[option] ?? "default",
  ]);
  sayResult(options.json, found, table(["option", "value", "set by"], rows.sort()));
}

export async function configureQueue(
  name: string,
  values: Readonly<Record<string, number | null | "default">>,
  options: GatewayOptions,
): Promise<void> {
  await askGateway(options, {
    method: "POST",
    path: ["queues", name, "options"],
    body: JSON.stringify(values),
  });
  sayResult(options.json, { name, ...values }, "configured");
}

export async function listSchedules(options: GatewayOptions): Promise<void> {
  type Schedule = Readonly<Record<"name" | "id" | "pattern" | "timeZone", string>> & {
    readonly nextRun?: string;
    readonly lastRun?: { readonly at: string };
  };
  const { schedules } = await askGateway<{ schedules: Schedule[] }>(options, {
    method: "GET",
    path: ["schedules"],
  });
  const rows = schedules.map(({ name, id, pattern, timeZone, nextRun = "", lastRun }) => [
    name,
    id,
    pattern,
    timeZone,
    nextRun,
    lastRun?.at ?? "",
  ]);
  sayResult(
    options.json,
    schedules,
    table(["name", "id", "pattern", "time zone", "next run", "last run"], rows),
  );
}

export async function removeSchedule(name: string, id: string, options: GatewayOptions): Promise<void> {
  await askGateway(options, { method: "DELETE", path: ["schedules", name, id], isOnce: true });
  sayResult(options.json, { name, id, removed: true }, "removed");
}
