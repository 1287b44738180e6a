import type { LabView } from "../../view/view.ts";

/** Whether a node has uncut links to enough running voters for a majority. The lab's server uses this, too. */
export function reachesMajority(
  { processes, cuts }: Pick<LabView, "processes" | "cuts">,
  id: string,
  voters: readonly string[] = Object.keys(processes),
): boolean {
  const isLinked = (other: string): boolean =>
    other === id || !cuts.some((pair) => pair.includes(id) && pair.includes(other));
  // The state of a voter that was started by hand is unknown.
  const reached = voters.filter((other) => (processes[other] ?? "running") === "running" && isLinked(other));
  return 2 * reached.length > voters.length;
}
