import { type Edge, type Resource, rootFinder } from "../../core/wait-for-graph.ts";
import { ignore } from "../database-server.ts";
import type { Claim, View } from "../pool-observer.ts";
import { type Position, resourceOf, votesOf } from "../waits.ts";
import type { PostgresClient } from "./postgres-pool.ts";

type Client = PostgresClient & {
  connect(): Promise<unknown>;
  end(): Promise<void>;
  connectionParameters: object;
};

/** A post is a row of advisory locks, which all roles can read. Their keys are this tag, an index and a number. */
const tag = 0x636f7;

/** Omits predicate locks, which block nothing and stay under a session's pid after their transaction has ended. */
const lookQuery = (post: readonly number[]): string => `BEGIN ISOLATION LEVEL READ COMMITTED;
  SELECT count(pg_try_advisory_xact_lock_shared(((${tag << 12} + i) << 32) + n))
  FROM unnest('{${[post.length, ...post]}}'::bigint[]) WITH ORDINALITY AS post(n, i);
  SELECT pid::text, application_name AS label,
    CASE WHEN NOT bool_and(granted) THEN substring(min(query) FROM 'PREPARE[ ]TRANSACTION .coterie:[^:]+:[^:]+:([[:alnum:]_.:-]+)') END AS voter,
    concat_ws(' ', pid, virtualtransaction, extract(epoch FROM pg_postmaster_start_time())) AS name,
    CASE WHEN NOT bool_and(granted) THEN nullif(array_to_string(pg_blocking_pids(pid), ' '), '') END AS blockers,
    string_agg(objid::text, ' ' ORDER BY classid) FILTER (WHERE locktype = 'advisory' AND classid::bigint >> 12 = ${tag}) AS post
  FROM pg_locks JOIN pg_stat_get_activity(NULL) USING (pid)
  WHERE pid <> pg_backend_pid() AND mode <> 'SIReadLock' GROUP BY pid, virtualtransaction, application_name`;

/** Returns an unconnected client with the settings of a pooled one. `options` are those of the pool, unless it is wrapped. */
export function clientLike(model: object, options: object | undefined): Client {
  const settings = options ?? (model as Client).connectionParameters;
  if (!("connectionParameters" in model)) throw new Error("The connection is not a client of pg.");
  const client = new (model.constructor as new (settings: object) => Client)(settings);
  client.on("error", ignore);
  return client;
}

/** Shows which transaction blocks which. */
export function postgresView(model: object, options: object | undefined): View {
  const client = clientLike(model, options);
  const begun = client.connect().then(() => client.query("BEGIN"));
  let hasPooler = false;
  return {
    close: () => void client.end().catch(ignore),
    async look(claims, post) {
      await begun;
      // A pooler takes its server connection back only between two queries, and a commit may be waiting for it.
      hasPooler ||= claims.some(({ session }) => session?.startsWith("coterie "));
      if (hasPooler) await client.query("ROLLBACK");
      const { rows } = [await client.query(`${hasPooler ? "" : "ROLLBACK; "}${lookQuery(post)}`)]
        .flat()
        .at(-1)!;
      const sessions = new Map(rows.map((row) => [row.pid as string, row]));
      // A prepared transaction has no session, and waits for no lock.
      const resource = (pid: string): Resource => resourceOf(sessions.get(pid)?.name);
      const labelled = new Map(rows.map((row) => [row.label as string, row]));
      const rootsOf = rootFinder((pid: string) => sessions.get(pid)?.blockers?.split(" ") ?? [], resource);
      const positionOf = ({ session }: Claim): Position | undefined => {
        const pid = (sessions.get(session!) ?? labelled.get(session!))?.pid;
        return pid && { holds: [resource(pid)], awaits: rootsOf(pid), evidence: "blocker" };
      };
      const posts: number[][] = rows.map((row) => row.post?.split(" ").map(Number) ?? []);
      return {
        positions: new Map(claims.map((claim) => [claim, positionOf(claim)])),
        groups: rows.flatMap(({ pid, voter }) =>
          voter ? rootsOf(pid).map((root): Edge => [votesOf(voter), root, 0]) : [],
        ),
        // A post begins with its length, because a reader may see only some of its locks.
        posts: posts.map(([length, ...numbers]) => (numbers.length === length ? numbers : [])),
      };
    },
  };
}
