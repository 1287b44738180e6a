import type { Deadline, NodeId, Wait } from "@coterie/host";
import { errorText } from "@coterie/host";
import { RemoteError, type Rpc } from "@coterie/transport";
import type { NodeReport } from "../cluster.ts";
import { ClusterMemberError } from "../errors.ts";
import { confirmLeader, report, transfer } from "./calls.ts";
import { type OpenGroups, statusOfAll } from "./groups.ts";

const answerMs = 3_000;

/** Answers the questions of other nodes about this node's groups. */
export function serveGroups(rpc: Rpc, groups: OpenGroups): void {
  rpc.serve(report, () => statusOfAll(groups));
  rpc.serve(transfer, async ({ group, to }, { signal }) => {
    await groups.get(group)?.transferLeadership(to, { signal });
    return null;
  });
  rpc.serve(confirmLeader, (names, { signal }) =>
    Promise.all(
      names.map(async (name) => {
        const group = groups.get(name)!;
        const { term } = group.status();
        await group.verifyLeader({ signal });
        return term;
      }),
    ),
  );
}

/** Asks these nodes for their status. Nodes that do not answer are missing. Throws the signal's reason. */
export async function collectReports(
  rpc: Rpc,
  nodes: readonly NodeId[],
  wait: Wait,
): Promise<Map<NodeId, NodeReport>> {
  const calls = await Promise.allSettled(nodes.map((id) => rpc.call(id, report, null, wait)));
  wait.signal?.throwIfAborted();
  const answers = calls.flatMap((call, i) =>
    call.status === "fulfilled" ? [[nodes[i]!, call.value] as const] : [],
  );
  const committed = new Map<string, number>();
  for (const [, groups] of answers)
    for (const [name, { commitIndex }] of Object.entries(groups))
      committed.set(name, Math.max(commitIndex, committed.get(name) ?? 0));
  return new Map(
    answers.map(([id, groups]) => {
      let behind = 0;
      for (const [name, index] of committed) behind += index - (groups[name]?.appliedIndex ?? 0);
      return [id, { groups, behind }];
    }),
  );
}

/** Makes `to` the leader of a group, or else any other voter. Returns the new leader. Throws `ClusterMemberError`, `TimeoutError`. */
export async function moveLeader(
  rpc: Rpc,
  groups: OpenGroups,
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
        .call(leader, transfer, { group: name, to }, deadline.rest(answerMs))
        .catch((error: unknown) => {
          problem = error instanceof RemoteError ? error.remoteMessage : errorText(error);
        });
    if (group.status().leader === leader)
      await deadline.pause(`The leader of the group ${name} did not change in time. ${problem}`, true);
  }
}
