import type { ListedProblem } from "@coterie/service-kit/internal/node";

/** The name under which the queues or workflows beyond a limit are reported together. */
export const otherName = "(other)";
export const namesPerKindMax = 50;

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
