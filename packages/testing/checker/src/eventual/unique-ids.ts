import { canonical } from "../history/canonical.ts";
import { assertHistory, type History } from "../history/operation.ts";
import { type EventualReport, type Finding, reportOf } from "./finding.ts";

/** Checks that all outputs are different, for id generators. O(n). */
export function checkUniqueIds(history: History): EventualReport<"duplicate"> {
  assertHistory(history);
  const byId = new Map<string, number[]>();
  for (const [index, operation] of history.entries()) {
    if (operation.outcome !== "ok") continue;
    const id = canonical(operation.output);
    if (!byId.get(id)?.push(index)) byId.set(id, [index]);
  }
  const findings: Finding<"duplicate">[] = [];
  for (const [id, operations] of byId) {
    if (operations.length < 2) continue;
    const story = `operations ${operations.join(", ")} all returned the id ${id}`;
    findings.push({ kind: "duplicate", operations, story });
  }
  const gap =
    byId.size === 1 && findings.length === 0
      ? "for duplicates: only one operation returned an id"
      : undefined;
  return reportOf("checkUniqueIds", findings, history, () => true, gap);
}
