import type { Queue } from "@coterie/queue";
import { spanText } from "../format.ts";
import { here } from "./services.ts";

const alwaysShown: readonly string[] = ["attemptsMax", "backoffMs", "holdMsMax"];
/** These options hold jobs back or delete them, so they are shown even if a stored queue does not say what has set them. */
const limits: readonly string[] = ["concurrencyMax", "rateMax", "keyRateMax", "ttlMs"];
const headings = {
  definition: "Set by the definition",
  configure: "Set by configure or open",
  other: "Other settings",
} as const;

/** The settings in force, with the names that programs use, grouped by what has set them. */
export async function settingsText(queue: Queue, signal: AbortSignal): Promise<string> {
  const [options, origins] = await Promise.all([queue.options(here(signal)), queue.origins(here(signal))]);
  const originOf = new Map(Object.entries(origins));
  const shown = Object.entries(options).filter(
    ([name, value]) =>
      originOf.has(name) || alwaysShown.includes(name) || (limits.includes(name) && Number.isFinite(value)),
  );
  const groups = Map.groupBy(shown, ([name]) => originOf.get(name) ?? "other");
  const textOf = ([name, value]: [string, unknown]): string =>
    `${name} ${value === Number.POSITIVE_INFINITY ? "unlimited" : (value ?? "none")}`;
  return (["definition", "configure", "other"] as const)
    .flatMap((origin) =>
      groups.has(origin) ? `${headings[origin]}: ${groups.get(origin)!.map(textOf).join(", ")}.` : [],
    )
    .join(" ");
}

/** The limits that slow a queue down; undefined if it has none. */
export async function limitsText(queue: Queue, signal: AbortSignal): Promise<string | undefined> {
  const {
    concurrencyMax,
    rateMax,
    rateWindowMs,
    keyRateMax,
    keyRateWindowMs = 1_000,
  } = await queue.options(here(signal));
  const parts = [
    Number.isFinite(concurrencyMax) && `${concurrencyMax} at a time`,
    Number.isFinite(rateMax) && `${rateMax} per ${spanText(rateWindowMs)}`,
    Number.isFinite(keyRateMax) && `${keyRateMax} per ${spanText(keyRateWindowMs)} for each key`,
  ];
  return parts.filter(Boolean).join(", ") || undefined;
}
