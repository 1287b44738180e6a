import { type Deadline, errorText } from "@coterie/node-kit";
import { RemoteError, type Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { type GroupStatus, transfer } from "@coterie/service-kit/internal/node";
import { ClusterMemberError } from "../errors.ts";

const answerMs = 3_000;

/** Makes `to` the leader of a group, or else any other voter. Returns the new leader. Throws `ClusterMemberError`, `TimeoutError`. */
export async function moveLeader(
  rpc: Rpc,
  groups: ReadonlyMap<string, { status(): Pick<GroupStatus, "leader" | "voters"> }>,
  name: string,
  to: NodeId | undefined,
  deadline: Deadline,
): Promise<NodeId> {
  const group = groups.get(name);
  if (group === undefined)
    throw new ClusterMemberError(
      `There is no group ${name}. The groups are ${[...groups.keys()].join(", ")}.`,
    );
  let before: NodeId | null = null;
  let problem = "The group has no leader.";
  for (;;) {
    const { leader, voters } = group.status();
    before ??= leader;
    if (leader !== null && (to === undefined ? leader !== before : leader === to)) return leader;
    if (to === undefined ? voters.length === 1 : !voters.includes(to))
      throw new ClusterMemberError(
        `${to ?? "Another node"} cannot lead the group ${name}: its only voters are ${voters.join(", ")}.`,
      );
    if (leader !== null)
      await rpc
        .call(leader, transfer, { group: name, to }, { ...deadline.rest(), silenceMs: answerMs })
        .catch((error: unknown) => {
          problem = error instanceof RemoteError ? error.remoteMessage : errorText(error);
        });
    if (group.status().leader === leader)
      await deadline.pause(`The leader of the group ${name} did not change in time. ${problem}`, true);
  }
}
