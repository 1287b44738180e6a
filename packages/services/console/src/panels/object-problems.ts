import { counted, shortened } from "../format.ts";
import type { Link, Problem } from "../panel.ts";
import { type Answer, countMax, idOf, type RunRow, runLink, runsLink, typeText } from "./inspection.ts";
import { objectsLink } from "./objects.ts";
import { runActions } from "./run-actions.ts";

/** A failed run is kept for days, also if it should not be retried. After this time, it no longer makes the overview red. */
const urgentMs = 86_400_000;

/** What needs attention in one workflow, or in one type of objects. */
export function objectProblems(health: Answer<"health">[number], now: number): Problem[] {
  const { isWorkflow, workers, failed, lastFailed, blocked, lastBlocked, stranded, parked } = health;
  const name = typeText(health);
  const some = (count: number, one: string, many: string): string => {
    const things = counted(count, isWorkflow ? "run" : "object");
    return `${count < countMax ? "" : "At least "}${things} of ${name} ${count === 1 ? one : many}`;
  };
  const quoted = (count: number, run: RunRow | undefined): string =>
    run?.error === undefined
      ? ""
      : `${count === 1 ? "" : ", the latest"} with “${shortened(run.error, 160)}”`;
  const linkOf = (count: number, run: RunRow | undefined, status: string): Link =>
    count === 1 && run ? runLink(run) : runsLink(health, { status });
  const list = isWorkflow ? runsLink(health) : objectsLink(health);
  const problems: (Problem | false)[] = [
    failed > 0 && {
      text: `${some(failed, "has", "have")} failed${quoted(failed, lastFailed)}. Remove the cause, then retry.`,
      link: linkOf(failed, lastFailed, "failed"),
      isMinor: failed < countMax && now - (lastFailed?.endedAt ?? now) > urgentMs,
      ...(failed === 1 && lastFailed && { action: { label: runActions.retry, ids: [idOf(lastFailed)] } }),
    },
    blocked > 0 && {
      text: `${some(blocked, "is", "are")} blocked${quoted(blocked, lastBlocked)}. Correct the code, or resume, retry or cancel.`,
      link: linkOf(blocked, lastBlocked, "blocked"),
    },
    stranded > 0 && {
      text: `${some(stranded, "is", "are")} due, but no running process ${workers === 0 ? `defines ${health.type}` : "has a version that is new enough"}. Start a worker that does.`,
      link: list,
    },
    // A parked run is blocked, and is reported as such.
    parked > 0 &&
      !isWorkflow && {
        text: `${some(parked, "has a parked alarm", "have parked alarms")}, because processes have failed while they ran onAlarm. Correct it, then set the alarm again.`,
        link: list,
      },
    !health.isIndexed && {
      text: `The runs of ${name} are not indexed yet, so failed runs may be missing here. If this lasts, start a worker of ${health.type}, and stop those of earlier releases.`,
      link: list,
      isMinor: true,
    },
  ];
  return problems.filter((problem) => problem !== false);
}
