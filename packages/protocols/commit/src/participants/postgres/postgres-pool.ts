/** The methods of `pg`'s `Pool` that are used. */
export interface PostgresPool {
  connect(): Promise<PostgresClient>;
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
}

/** The methods of `pg`'s pooled clients that are used. */
export interface PostgresClient {
  /** Process id of the server session. */
  readonly processID?: number | null | undefined;
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  off(event: "error", listener: (error: Error) => void): unknown;
}

export interface PostgresResult {
  /** The server's command tag: `PREPARE`, or `ROLLBACK` if the transaction had failed. */
  readonly command: string;
  // biome-ignore lint/suspicious/noExplicitAny: rows are whatever was asked for, as in pg's own types.
  readonly rows: any[];
  readonly rowCount: number | null;
}

const guarded: WeakSet<object> = new WeakSet();

/**
 * Adds an error listener to each client that the pool hands out. A server that stops can send its error in the same packet as
 * its greeting. `pg` then emits the error before the promise of `connect` has delivered the client, which would end the process.
 */
export function guardClients(pool: PostgresPool): void {
  if (guarded.has(pool)) return;
  guarded.add(pool);
  const events = pool as { on?(event: "acquire", listener: (client: PostgresClient) => void): unknown };
  events.on?.("acquire", (client) => {
    if (!guarded.has(client)) client.on("error", () => {});
    guarded.add(client);
  });
}
