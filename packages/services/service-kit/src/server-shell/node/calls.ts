// The calls that nodes make to each other about their groups. They are rare, so they use JSON.
import type { Host } from "@coterie/node-kit";
import { type CallOptions, createRpc, type Method, type Rpc } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { NodeId } from "@coterie/ports";
import { type GroupStatus, type OpenGroups, statusOfAll } from "./groups.ts";

/** What a node has reported about itself. */
export interface NodeReport {
  readonly groups: Readonly<Record<string, GroupStatus>>;
  /** How many committed entries of all groups the node has not applied yet. */
  readonly behind: number;
}

export function openCalls(host: Host, channel: string = "cluster/calls"): Rpc {
  // A backup makes a few calls a second whose answers are kept.
  return createRpc(host, { channel, answersMax: 1_024 });
}

export function nodeCall<Request, Response>(name: string): Method<Request, Response> {
  return { name: `cluster/${name}`, request: jsonCodec<Request>(), response: jsonCodec<Response>() };
}

/** Returns the status of all of a node's groups at one moment. */
export const report: Method<null, Readonly<Record<string, GroupStatus>>> = nodeCall("report");

/** Asks a leader to transfer its leadership. */
export const transfer: Method<{ readonly group: string; readonly to?: NodeId | undefined }, null> =
  nodeCall("transfer");

/** Asks a node to confirm with a majority that it leads these groups. Returns the term of each. */
export const confirmLeader: Method<readonly string[], readonly number[]> = nodeCall("confirm-leader");

/** Answers the questions of other nodes about this node's groups. `elsewhere` returns the groups that only other nodes hold. */
export function serveGroups(rpc: Rpc, groups: OpenGroups, elsewhere?: () => NodeReport["groups"]): void {
  rpc.serve(report, () => ({ ...statusOfAll(groups), ...elsewhere?.() }));
  rpc.serve(transfer, async ({ group, to }, { signal }) => {
    await groups.get(group)?.transferLeadership(to, { signal, leaderOnly: true });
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
  wait: CallOptions,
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
      for (const [name, index] of committed) {
        const { voters = [], learners = [], appliedIndex = 0 } = groups[name] ?? {};
        if (voters.length === 0 || [...voters, ...learners].includes(id)) behind += index - appliedIndex;
      }
      return [id, { groups, behind }];
    }),
  );
}
