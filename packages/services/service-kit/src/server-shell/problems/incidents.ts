import type { KnownDecision, KnownStatus, ListedProblem } from "./problem.ts";
import { distanceText, shortened } from "./wording.ts";

/** An operator should still see in the morning what was repaired at night. */
const damageMs = 86_400_000;
const refusalMs = 3_600_000;
/** A warning needs attention for this long, unless another line follows. */
const recentMs = 300_000;
const refusalsMax = 3;
/** Warnings of troubles that last, and that have no other entry. Nodes of all releases send only the text. */
const lasting: readonly RegExp[] = [
  /^Group .* This is not possible yet: |^No node is in the preferred zone/,
  / has a gap before |may no longer be restorable/,
  /^The backup cannot (merge|delete)|cannot check the backup for missing objects/,
  /cannot measure its disk| is too small: |^The store keeps only|^Finished jobs have filled/,
];

const sentence = (text: string): string => shortened(text, 500).replace(/(?<![.…])$/, ".");

/** The latest damage or repair of each node. */
function damageProblems(lines: readonly KnownDecision[], now: number): ListedProblem[] {
  const found = lines.filter(
    ({ at, kind }) => (kind === "damage" || kind === "repair") && now - at < damageMs,
  );
  return [...new Map(found.map((line) => [line.leader, line])).values()].map(({ at, kind, leader, text }) => {
    const [what, advice] =
      kind === "repair"
        ? ["has repaired its data", "Check its disk, and replace the disk if this happens again."]
        : ["has found damaged data", "Check its log and its disk, and keep the other nodes running."];
    return {
      text: `The node ${leader} ${what} (${distanceText(at, now)}). ${sentence(text)} ${advice}`,
      kind: kind!,
      about: "node",
      name: leader,
      isMinor: kind === "repair",
    };
  });
}

/** A node that is refused is often no member, so nothing else reports it. */
function refusalProblems({ decisions, members }: KnownStatus, now: number): ListedProblem[] {
  const isAlive = (id: string | undefined): boolean =>
    members.some((one) => one.id === id && one.state === "alive");
  const texts = decisions.flatMap(({ at, kind, text }) => {
    const nodes = /^(\S+) refuses (\S+):/.exec(text)?.slice(1) ?? [];
    return kind === "refusal" && now - at < (nodes.every(isAlive) ? recentMs : refusalMs) ? [text] : [];
  });
  return [...new Set(texts)].slice(-refusalsMax).map((text) => ({
    text: `${sentence(text)} Correct the settings or the folder of that node, or stop it.`,
    kind: "refusal",
    about: "cluster",
    isMinor: true,
  }));
}

/** What the nodes have reported lately. */
export function incidentProblems(status: KnownStatus, now: number): ListedProblem[] {
  const last = status.decisions.findLast(({ kind }) => kind !== "refusal");
  const isStuck =
    last?.isProblem === true &&
    last.kind === undefined &&
    now - last.at < recentMs &&
    lasting.some((pattern) => pattern.test(last.text));
  return [
    ...damageProblems(status.decisions, now),
    ...refusalProblems(status, now),
    ...(isStuck ? [{ kind: "incident", about: "cluster" as const, text: last.text, isMinor: true }] : []),
  ];
}
