import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { originOf } from "../../core/transaction-id.ts";
import { type Connections, withSpare } from "../takeover/spare-connections.ts";
import type { PeerBranch, PeerBranches } from "../takeover/takeover.ts";
import type { MysqlConnection } from "./mysql-pool.ts";
import { poolLike } from "./mysql-view.ts";
import { XaServer } from "./xa-server.ts";
import { databasePrefixOf, namesOf, taggedPrefixOf } from "./xid.ts";

interface Place {
  readonly node: NodeId;
  readonly participant: string;
  readonly database: string;
}

/** Picks the XA ids that the participant has on other nodes. An id has only a hash of its node, so each candidate is tried. */
export function peersAmong(
  names: readonly string[],
  { node, participant, database }: Place,
  voters: readonly NodeId[] = [],
): (PeerBranch & { prefix: string })[] {
  return names.flatMap((name) => {
    const [, prefix = "", transaction = ""] = /^(\w+:)([\w.:-]+)$/.exec(name) ?? [];
    const coordinator = originOf(transaction)?.node;
    if (coordinator === undefined) return [];
    const owner = [coordinator, ...voters].find((one) =>
      [taggedPrefixOf, databasePrefixOf].some((of) => of(one, participant, database) === prefix),
    );
    return owner === undefined || owner === node ? [] : { prefix, owner, transaction };
  });
}

export function serverWithSpare(
  participant: string,
  pool: Connections<MysqlConnection>,
  clock: Host["clock"],
): XaServer {
  const connections = withSpare(pool, clock, async (model) => {
    const connection = await poolLike(model).getConnection();
    return Object.assign(connection, { release: () => connection.destroy() });
  });
  return new XaServer(participant, connections, clock);
}

export function mysqlPeers(
  { id: node, clock }: Pick<Host, "id" | "clock">,
  participant: string,
  pool: Connections<MysqlConnection>,
  voters: () => readonly NodeId[],
): PeerBranches {
  const server = serverWithSpare(participant, pool, clock);
  let database: string | undefined;
  const list = async (): Promise<ReturnType<typeof peersAmong>> => {
    database ??= await server.database();
    return peersAmong(await server.prepared(), { node, participant, database }, voters());
  };
  return {
    list,
    async finish(id, verb) {
      for (const { prefix, transaction } of await list()) {
        if (transaction !== id) continue;
        const names = namesOf(prefix, id);
        // The commit may be waiting for a replica. The server would stop waiting if its session were ended.
        if (verb === "COMMIT" && (await server.isBusy(names)))
          throw new Error(`${participant} is still working on the commit of ${id}. This will be retried.`);
        // This also ends the session of a paused owner, which would keep the branch.
        await server.finish(names, verb);
      }
    },
  };
}
