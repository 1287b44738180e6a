import type { ListedProblem } from "@coterie/server-shell/internal";
import { otherName } from "../metrics-history.ts";
import { namesPerKindMax } from "./work-problems.ts";

export type ProblemLabels = Readonly<Record<"kind" | "name" | "level", string>>;

/** A bounded number of series for the list of problems, none of them twice. */
export function labelsOfProblems(problems: readonly ListedProblem[]): ProblemLabels[] {
  const all = [...Map.groupBy(problems, ({ kind }) => kind).values()].flatMap((same) =>
    same.map(({ kind, name = "", isMinor }, i) => ({
      kind,
      name: i < namesPerKindMax ? name.toWellFormed() : otherName,
      level: isMinor ? "minor" : "major",
    })),
  );
  return [...new Map(all.map((labels) => [JSON.stringify(labels), labels])).values()];
}
