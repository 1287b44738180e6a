import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { originOf } from "../../core/transaction-id.ts";
import { ignore } from "../database-server.ts";
import { type Connections, withSpare } from "../takeover/spare-connections.ts";
import type { PeerBranch, PeerBranches } from "../takeover/takeover.ts";
import type { PostgresClient } from "./postgres-pool.ts";
import { clientLike } from "./postgres-view.ts";
import { Server } from "./server.ts";

export const listPrepared =
  "SELECT gid FROM pg_prepared_xacts WHERE database = current_database() AND gid LIKE 'coterie:%'";

/** Picks the names that the participant has on other nodes. They are safe to quote. */
export function peersAmong(
  gids: readonly string[],
  node: string,
  participant: string,
): (PeerBranch & { gid: string })[] {
  return gids.flatMap((gid) => {
    const [, owner, name, transaction = ""] = /^coterie:([\w.-]+):([\w.-]+):([\w.:-]+)$/.exec(gid) ?? [];
    return name === participant && owner !== node && originOf(transaction)
      ? { gid, owner: owner!, transaction }
      : [];
  });
}

/** `options` are those of the pool, unless it is wrapped. */
export function serverWithSpare(
  name: string,
  pool: Connections<PostgresClient>,
  clock: Host["clock"],
  options: object | undefined,
): Server {
  const connections = withSpare(pool, clock, async (model) => {
    const client = clientLike(model, options);
    await client.connect();
    return Object.assign(client, { release: () => void client.end().catch(ignore) });
  });
  return new Server(name, connections, clock);
}

export function postgresPeers(id: NodeId, name: string, server: Server): PeerBranches {
  const list = async (): Promise<ReturnType<typeof peersAmong>> =>
    peersAmong(
      (await server.search(listPrepared, [], ignore)).rows.map(({ gid }) => gid),
      id,
      name,
    );
  return {
    list,
    async finish(transaction, verb) {
      for (const { gid } of (await list()).filter((branch) => branch.transaction === transaction))
        await server.finish(`${verb} PREPARED '${gid}'`, undefined).catch(async (error: unknown) => {
          // Another node may have been quicker.
          if ((await list()).some((branch) => branch.gid === gid)) throw error;
        });
    },
  };
}
