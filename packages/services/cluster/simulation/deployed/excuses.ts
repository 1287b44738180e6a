// Everything that the suite tolerates. The result line counts each name.

const outages = {
  "own-outage": "the process itself, or its link to a gateway or a leader, had an outage",
  "gateway-outage": "a gateway, or a member of a shard to which calls were forwarded, had an outage",
  "leader-outage": "the leader of a group had an outage",
  "majority-outage": "a group had no healthy majority, or a founder was missing",
  "partner-outage":
    "a process for which such a call waits, such as a lock's holder or a worker, had an outage",
  overload: "a process made more calls than the links can carry",
  "stalled-transfer":
    "a leader paused its writes for a transfer, whose successor may have left. This is a known fault",
} as const;

export type Cause = keyof typeof outages;

export const excuses: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(outages).flatMap(([name, text]) => [
      [`failure-by-${name}`, `A call failed while ${text}.`],
      [`repeat-by-${name}`, `An effect ran again with the same key, after ${text}.`],
    ]),
  ),
  "failure-by-own-end": "A call failed because its own process closed, left or crashed.",
  "failure-by-cut-connection":
    "A client lost its connection during a write to a shard, which has no session.",
  "failure-by-lost-forward":
    "An outage lost a write that was forwarded to a shard. Without a session, it cannot be sent again.",
  "failure-by-shedding": "A call was refused, because an outage had made earlier calls time out.",
  "repeat-by-failed-attempt": "An attempt threw, and the next one had the same key.",
  "repeat-by-restore": "A restore went back to before an outcome was stored. The key was the same.",
  "repeat-by-removal": "A node left the cluster during an attempt, and lost its lease. The key was the same.",
  "dropped-call": "A call of the first phase was not made, because its process did not run.",
  "refused-incident": "The cluster refused or broke off an operator's action amid faults.",
  "gap-of-a-tiny-backlog": "The backup reports a gap, after faults with a backlog of 4 KiB.",
  "object-lost-on-purpose": "The backup reports a gap or a missing object, after the suite has deleted one.",
  "edit-on-a-lost-disk": "An edit of a document may have existed only on a disk that was lost.",
  "watch-behind-history": "A watch began again, after a procedure wrote more history than the store keeps.",
  "watch-behind-by-own-outage":
    "A watch began again, because its machine or its gateway had an outage when the store deleted history for lack of space.",
  "false-hint-moves-step":
    "Amid false hints of crashes and late messages, another node repeats a step that a healthy node still runs. The key is the same.",
  "late-full-copy":
    "A known fault: a former uploader completes a full copy whose objects its successor has deleted. The cluster reports a missing object.",
  "damage-before-founding":
    "A node that has not joined a cluster yet refuses its damaged journal, which no other node vouches for. The operator empties its folder.",
};
