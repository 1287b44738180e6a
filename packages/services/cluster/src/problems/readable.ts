import type { Access } from "@coterie/client-protocol/internal/gateway";
import { defaultPrefix } from "@coterie/objects/remote";
import type { ListedProblem } from "@coterie/server-shell/internal";
import { otherName } from "../metrics/samples.ts";

/** Problems name queues and workflows, and quote errors. A token that may not read them only learns that some exist. */
export function readableProblems(access: Access, all: readonly ListedProblem[]): ListedProblem[] {
  const mayRead = ({ about, name = "", prefix = defaultPrefix }: ListedProblem): boolean => {
    const scope = name === otherName ? "" : name;
    if (about === "queue") return access.allows("queues", "read", scope);
    if (about !== "workflow" && about !== "object") return true;
    return (
      access.allows("store", "read", prefix) ||
      (prefix === defaultPrefix && access.allows("objects", "read", scope))
    );
  };
  const { shown = [], hidden } = Object.groupBy(all, (problem) => (mayRead(problem) ? "shown" : "hidden"));
  if (hidden === undefined) return shown;
  const text = "Jobs or runs that this token may not read need attention. Use a token that may read them.";
  return [
    ...shown,
    { kind: "hidden", about: "cluster", text, isMinor: hidden.every(({ isMinor }) => isMinor) },
  ];
}
