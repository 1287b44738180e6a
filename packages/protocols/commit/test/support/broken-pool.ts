import type { Pool, PoolClient } from "pg";
import type { PostgresPool } from "../../src/index.ts";

export interface Break {
  /** The query at which the connection breaks. */
  readonly at: RegExp;
  /** Whether the server still gets that query. */
  readonly arrives: boolean;
  /** How many connections break. Default: 1. */
  readonly times?: number;
  /** Maximum number of connections in use. Default: that of the real pool. */
  readonly max?: number;
}

/** A pool whose connections become half-open at a query: it never ends, and the server does not notice a closed client. */
export function brokenPool(
  pool: Pool,
  { at, arrives, times = 1, max = Number.POSITIVE_INFINITY }: Break,
): PostgresPool {
  let left = times;
  let inUse = 0;
  const never = new Promise<never>(() => {});
  const wrap = (client: PoolClient): PoolClient => {
    let isBroken = false;
    const query = (text: string, values?: unknown[]) => {
      if (isBroken) return never;
      if (left === 0 || !at.test(text)) return client.query(text, values);
      left--;
      isBroken = true;
      if (arrives) client.query(text, values).catch(() => {});
      return never;
    };
    const release = (destroy?: boolean): void => {
      inUse--;
      if (!isBroken) client.release(destroy);
    };
    return new Proxy(client, {
      get(target, name) {
        if (name === "query") return query;
        if (name === "release") return release;
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  };
  return {
    async connect() {
      while (inUse >= max) await new Promise((resolve) => setTimeout(resolve, 20));
      inUse++;
      return wrap(await pool.connect());
    },
    query: (text, values) => pool.query(text, values),
  };
}
