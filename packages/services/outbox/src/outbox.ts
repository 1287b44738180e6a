import { chooseOptions, type Host } from "@coterie/host";
import type { Services } from "./destination.ts";
import { checkId, type ListOptions, listTable, type MessageOptions, type RelayOptions } from "./options.ts";
import { type Relay, TableRelay } from "./relay.ts";
import {
  type Database,
  type FailedRow,
  type Kind,
  type Layout,
  type OutboxCounts,
  type Statement,
  Table,
} from "./table.ts";

/** The time limit of queries that are not a relay's. */
export const queryMs = 10_000;

/** A table of tasks and messages in the application's database. `Done` is what a write returns: a promise, or nothing. */
export interface Outbox<Client, Done> {
  /** Writes a task in the client's transaction. Throws `OptionError`, `NotKeptError`, and the database's errors. */
  add(client: Client, name: string, input: unknown, options?: MessageOptions): Done;
  /** Writes a message for a queue in the client's transaction. Throws like `add`. */
  put(client: Client, queue: string, body: unknown, options?: MessageOptions): Done;
  /** Starts delivering committed rows. Throws `OptionError`. */
  relay(host: Host, services: Services, options?: RelayOptions): Relay;
  counts(): Promise<OutboxCounts>;
  /** Lists the rows that cannot be delivered, ordered by id. */
  failed(options?: ListOptions): Promise<readonly FailedRow[]>;
  /** Lets the relays try a failed row again, and returns whether there was one. */
  retry(id: number): Promise<boolean>;
  /** Deletes a failed row, and returns whether there was one. */
  discard(id: number): Promise<boolean>;
}

/** `insert` runs the statement that `statement` returns, on the caller's client. Throws `OutboxTableError`. */
export async function openOutbox<Client, Done>(
  database: Database,
  layout: Layout,
  insert: (client: Client, statement: () => Statement) => Done,
): Promise<Outbox<Client, Done>> {
  const table = new Table(database, layout);
  await table.check(queryMs);
  const relays = new Set<TableRelay>();
  const wake = (): void => {
    for (const relay of relays) relay.onWritten();
  };
  const writer =
    (kind: Kind) =>
    (client: Client, queue: string, body: unknown, options: MessageOptions = {}): Done => {
      wake();
      return insert(client, () => layout.insert(kind, queue, body, options));
    };
  return {
    add: writer("task"),
    put: writer("message"),
    relay(host, services, options = {}) {
      const relay: TableRelay = new TableRelay(host, table, services, options, () => relays.delete(relay));
      relays.add(relay);
      return relay;
    },
    counts: () => table.counts(queryMs),
    async failed(options = {}) {
      const { after, limit } = chooseOptions("failed", options, listTable);
      return table.listFailed(after, limit, queryMs);
    },
    async retry(id) {
      checkId(id);
      return table.retry(id, queryMs).finally(wake);
    },
    async discard(id) {
      checkId(id);
      return table.discard(id, queryMs);
    },
  };
}
