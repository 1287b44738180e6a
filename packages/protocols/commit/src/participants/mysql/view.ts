import type { Claim } from "../connection-queue.ts";
import { ignore } from "../database-server.ts";
import type { View } from "../pool-observer.ts";
import { type Position, resourceOf } from "../waits.ts";
import { type MysqlCallbackPool, run } from "./mysql-pool.ts";
import { sessionLock } from "./xid.ts";

/** Lists the posts, and the running statements of all coordinators' transactions with their place in `claims`. */
const lookQuery = (claims: readonly Claim[]): string => `
  SELECT IF(info LIKE 'DO /* coterie %', info, NULL) AS post, state, IS_USED_LOCK(${sessionLock("id")}) AS held,
    FIELD(id, ${[...claims.map(({ session }) => `IS_USED_LOCK(${session})`), 0]})
  FROM information_schema.processlist WHERE info NOT LIKE 'XA %' HAVING post IS NOT NULL OR held IS NOT NULL`;

/**
 * InnoDB's list of waits needs a privilege, and is not refreshed while it is read often. So this view takes the whole database
 * for one resource, and compares the number of waits with the number of running statements.
 */
export function mysqlView(model: object): View {
  const settings = (model as { connection?: { config?: { pool?: object } } }).connection?.config;
  if (settings?.pool === undefined) throw new Error("The connection is not one of mysql2.");
  const Pool = settings.pool.constructor as new (options: object) => MysqlCallbackPool;
  const connectionConfig = Object.assign(Object.create(Object.getPrototypeOf(settings)), settings);
  const pool = new Pool({ config: { connectionLimit: 2, connectionConfig } }).promise();
  const connections = [pool.getConnection(), pool.getConnection()];
  const connected = Promise.all(connections);
  const ask = async (sql: string, on = 0): Promise<(string | null)[][]> => run((await connected)[on]!, sql);
  const identity = ask("SELECT CONNECTION_ID(), @@hostname, @@port, @@socket, DATABASE()");
  let shown = { text: "", serial: 0 };
  return {
    close: () => void Promise.allSettled(connections.map(async (one) => (await one).destroy())),
    async look(claims, post) {
      const [session, ...database] = (await identity)[0]!;
      const holds = [resourceOf(database)];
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
      const running = waits > 0 ? rows.filter(([text, state]) => !text && state !== "User sleep") : [];
      const own = running.flatMap((row) => claims[Number(row[3]) - 1] ?? []);
      // At least one of these waits if the other statements are too few to explain the count.
      const evidence = running.length - own.filter(({ spans }) => spans()).length < waits ? "wait" : "none";
      const positionOf = (claim: Claim): Position => ({
        holds,
        awaits: own.includes(claim) ? holds : [],
        evidence,
      });
      return {
        positions: new Map(claims.map((claim) => [claim, positionOf(claim)])),
        posts: rows.map(([text]) => text?.split(" ")[3]?.split(",").map(Number) ?? []),
      };
    },
  };
}
