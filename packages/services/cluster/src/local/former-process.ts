import type { Coordination } from "@coterie/coordination";
import { sleep } from "@coterie/host";
import { endFormerSessions } from "@coterie/queue/remote";
import type { ClusterNode } from "../node/cluster-node.ts";

const waitMs = 10_000;

/**
 * Releases the locks and messages of a process that is known to be dead: those of its node, and those of its own client. If this
 * fails, their leases still end.
 */
export function releaseFormerProcess(node: ClusterNode, client: string | undefined): void {
  const ids = [node.host.id, ...(client === undefined ? [] : [client])];
  if (node.uses("coordination")) releaseLocks(node, ids).catch(() => {});
  if (node.uses("queues"))
    node
      .queues()
      .then((queues) => endFormerSessions(node.host, queues, ids))
      .catch(() => {});
}

async function releaseLocks(node: ClusterNode, ids: readonly string[]): Promise<void> {
  const { clock } = node.host;
  const coordination: Coordination & { readonly session?: number } = await node.coordination();
  // The session of this process has the same name, and a higher number than those of the former one.
  for (const until = clock.now() + waitMs; coordination.session === undefined; await sleep(clock, 10))
    if (clock.now() > until || !node.uses("coordination")) return;
  const own = coordination.session;
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page = await coordination.sessions({ after });
    for (const { id: session, node: id } of page.sessions) {
      if (!ids.includes(id) || (id === node.host.id && session >= own)) continue;
      // A session that is revoked first ends as lost, so the delays of its locks apply.
      await coordination.log.propose({ type: "revoke", session } as never);
      await coordination.log.propose({ type: "close", session });
    }
    after = page.next;
  }
}
