// Everything that the suite tolerates. The result line counts each name.

const windows = {
  storm: "the storm",
  outage: "an outage that a procedure has declared",
  restore: "a restore or a recovery",
  overload: "a declared overload of the links or of the quota",
} as const;

export type WindowName = keyof typeof windows;

export const excuses: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(windows).flatMap(([name, text]) => [
      [`failure-in-${name}`, `A call that overlapped ${text} failed.`],
      [`repeat-in-${name}`, `An attempt that overlapped ${text} was repeated with the same key.`],
    ]),
  ),
  "failure-by-own-end": "A call failed because its own process closed or crashed.",
  "repeat-by-failed-attempt": "An attempt threw, and the next one had the same key.",
  "repeat-by-restore": "A restore went back to before an outcome was stored. The key was the same.",
  "dropped-call": "A call in the storm was not made, because its process did not run.",
  "refused-incident": "The cluster refused or broke off an operator's action amid faults.",
  "gap-of-a-tiny-backlog": "The backup reports a gap, after faults with a backlog of 4 KiB.",
  "object-lost-on-purpose": "The backup reports a gap or a missing object, after the suite has deleted one.",
  "edit-on-a-lost-disk": "An edit of a document may have existed only on a disk that was lost.",
  "damage-before-founding":
    "A node that has not joined a cluster yet refuses its damaged journal, which no other node vouches for. The operator empties its folder.",
};
