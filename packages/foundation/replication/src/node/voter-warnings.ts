import { linksOf } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { OtherPriorities } from "../core/replication-state.ts";

type WarningHost = Pick<Host, "id" | "clock" | "transport" | "warn">;

/** A host warns of a problem again only if none of its groups has found it for this long. */
const sameProblemMs = 600_000;
/** When each problem was last found. By the links of a host, which all its groups share. */
const found: WeakMap<object, Map<string, number>> = new WeakMap();

/** Warns of a problem that all groups of a host may have. */
export function warnForAll(host: WarningHost, problem: string, text: string): void {
  const links = linksOf(host.transport);
  const [problems, now] = [found.get(links) ?? new Map<string, number>(), host.clock.now()];
  const isNews = now - (problems.get(problem) ?? Number.NEGATIVE_INFINITY) > sameProblemMs;
  found.set(links, problems.set(problem, now));
  if (isNews) host.warn(`${text} Check the other groups too: this host names only the first.`);
}

export function warnOfPriorities(
  host: WarningHost,
  group: string,
  { leader, here, there }: OtherPriorities,
): void {
  warnForAll(
    host,
    "priorities",
    `The founders of group "${group}" have different priorities, so they may take the leadership from each other: ${host.id} has { ${here} }, and ${leader} has { ${there} }. Call changeMembers on the leader, with a priority for every voter.`,
  );
}
