import { ignore } from "../database-server.ts";
import type { Claim, View } from "../pool-observer.ts";
import { type Position, resourceOf } from "../waits.ts";
import { type MysqlCallbackPool, type MysqlPool, run } from "./mysql-pool.ts";
import { sessionLock } from "./xid.ts";

/** Lists the posts, and the sessions of all coordinators' transactions with their place in `claims`. */
const lookQuery = (claims: readonly Claim[]): string => `
  SELECT IF(info LIKE 'DO /* coterie %', info, NULL) AS post, IS_USED_LOCK(${sessionLock("id")}) AS held,
    (info NOT LIKE 'XA %' AND NOT (state <=> 'User sleep')) + 0, (db <=> DATABASE()) + 0,
    FIELD(id, ${[...claims.map(({ session }) => `IS_USED_LOCK(${session})`), 0]})
  FROM information_schema.processlist HAVING post IS NOT NULL OR held IS NOT NULL`;

/** Returns another pool with the settings of a pooled connection, for up to two connections. */
export function poolLike(model: object): MysqlPool {
  const settings = (model as { connection?: { config?: { pool?: object } } }).connection?.config;
  if (settings?.pool === undefined) throw new Error("The connection is not one of mysql2.");
  const Pool = settings.pool.constructor as new (options: object) => MysqlCallbackPool;
  const connectionConfig = Object.assign(Object.create(Object.getPrototypeOf(settings)), settings);
  return new Pool({ config: { connectionLimit: 2, connectionConfig } }).promise();
}

/**
 * InnoDB's list of waits needs a privilege, and is not refreshed while it is read often. So this view takes the whole database
 * for one resource, and compares the number of waits with the number of running statements.
 */
export function mysqlView(model: object): View {
  const pool = poolLike(model);
  const connections = [pool.getConnection(), pool.getConnection()];
  const connected = Promise.all(connections);
  const ask = async (sql: string, on = 0): Promise<(string | null)[][]> => run((await connected)[on]!, sql);
  const identity = ask("SELECT CONNECTION_ID(), @@hostname, @@port, @@socket, DATABASE()");
  let shown = { text: "", serial: 0 };
  return {
    close: () => void Promise.allSettled(connections.map(async (one) => (await one).destroy())),
    async look(claims, post) {
      const [session, ...database] = (await identity)[0]!;
      const whole = resourceOf(database);
      // Other sessions see a statement only while it runs. So the second connection waits for a lock of the first.
      if (shown.text !== String(post)) {
        const next = { text: String(post), serial: shown.serial + 1 };
        const [old, lock] = [shown, next].map(({ serial }) => `'coterie post ${session} ${serial}'`);
        shown = next;
        await ask(`DO RELEASE_LOCK(${old}), GET_LOCK(${lock}, 0)`);
        const wait = `DO /* coterie ${post} */ GET_LOCK(${lock}, 0.5), RELEASE_LOCK(${lock})`;
        ask(wait, 1).then(() => (next.text = ""), ignore);
      }
      const waits = Number((await ask("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'"))[0]?.[1]);
      const rows = await ask(lookQuery(claims));
      const sessions = rows
        .filter(([text]) => !text)
        .map(([, id, runs, isHere, place]) => ({
          resource: resourceOf(database, id),
          mayWait: waits > 0 && runs === "1",
          isHere: isHere === "1",
          claim: claims[Number(place) - 1],
        }));
      const running = sessions.filter(({ mayWait }) => mayWait);
      // One of this pool's transactions with several participants waits if the others are too few to explain the count.
      const evidence = running.filter(({ claim }) => !claim?.spans()).length < waits ? "wait" : "none";
      const members = sessions.filter((one) => one.isHere && !one.mayWait).map((one) => one.resource);
      const group = resourceOf(session, members) + 1;
      const suspects = running.length <= waits ? [group] : [];
      const positions = new Map<Claim, Position>();
      for (const { claim, resource, mayWait } of sessions)
        if (claim)
          positions.set(claim, {
            holds: [whole, resource],
            awaits: mayWait ? [whole] : [],
            evidence,
            suspects,
          });
      return {
        positions,
        groups: members.map((member) => [group, member, 0]),
        posts: rows.map(([text]) => text?.split(" ")[3]?.split(",").map(Number) ?? []),
      };
    },
  };
}
