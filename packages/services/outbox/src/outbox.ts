import type { Host } from "@coterie/node-kit";
import { chooseOptions, emitWarning, OptionError } from "@coterie/options";
import {
  activeTracer,
  parseInput,
  type StandardSchema,
  type TraceContext,
} from "@coterie/service-kit/internal";
import type { Database, Statement } from "./database.ts";
import type { Services } from "./destination.ts";
import {
  checkId,
  checkMessage,
  type ListOptions,
  listTable,
  type MessageOptions,
  type RelayOptions,
} from "./options.ts";
import { type Relay, TableRelay } from "./relay.ts";
import {
  type FailedRow,
  type Layout,
  type OutboxCounts,
  type RowContext,
  Table,
  tagsColumn,
  traceColumn,
} from "./table.ts";

/** The time limit of queries that are not a relay's. */
export const queryMs = 10_000;

/** A table of jobs and messages in the application's database. `Done` is what a write returns: a promise, or nothing. */
export interface Outbox<Client, Done> {
  /** Writes a job in the client's transaction. Throws `OptionError`, `NotKeptError`, and the database's errors. */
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

/** What the outbox uses of the result of `defineTask`. */
export interface OutboxTask<Input = unknown> {
  readonly name: string;
  readonly input?: StandardSchema | undefined;
  readonly defaults: Pick<MessageOptions, "key" | "priority" | "ttlMs">;
  readonly types?: { readonly input: Input };
}

/** The writes of an outbox through one kind of client. */
export interface OutboxWrites<Client, Done> {
  /**
   * Writes a job in the client's transaction. A definition checks the input, and supplies `key`, `priority` and `ttlMs`. Throws
   * `OptionError`, `InvalidInputError`, `NotKeptError`, and the database's errors.
   */
  add<Input = unknown>(
    client: Client,
    task: string | OutboxTask<Input>,
    input: NoInfer<Input>,
    options?: MessageOptions,
  ): Done;
  /** Writes a message for a queue in the client's transaction. Throws like `add`. */
  put(client: Client, queue: string, body: unknown, options?: MessageOptions): Done;
}

/** A row to insert. `checked` is set if a schema checks the input asynchronously. */
export interface Write {
  readonly statement: Statement;
  readonly checked?: Promise<unknown> | undefined;
}

function taskWrite(
  layout: Layout,
  task: string | OutboxTask,
  input: unknown,
  options: MessageOptions,
  context: RowContext | undefined,
): Write {
  if (typeof task !== "object" || !task?.defaults)
    return { statement: layout.insert("task", task as string, input, options, context) };
  const { name, defaults } = task;
  checkMessage("add", name, options);
  const {
    key = defaults.key,
    priority = defaults.priority,
    ttlMs = defaults.ttlMs,
    delayMs,
    at,
    tags,
  } = options;
  // Like `tasks.add`, this stores the caller's value. The worker parses it again.
  const statement = layout.insert("task", name, input, { key, priority, ttlMs, delayMs, at, tags }, context);
  const parsed = task.input && parseInput(task.input, input, `The input of ${name}`);
  return { statement, checked: parsed instanceof Promise ? parsed : undefined };
}

/** `insert` inserts the row that `write` returns, through the caller's client. Throws `OutboxTableError`. */
export async function openOutbox<Client, Done>(
  database: Database,
  layout: Layout,
  insert: (client: Client, write: () => Write) => Done,
): Promise<OutboxWrites<Client, Done> & Outbox<Client, Done>> {
  const table = new Table(database, layout);
  await table.check(queryMs);
  const columns = await table.columns(queryMs);
  const hasTraceColumn = columns.includes(traceColumn);
  // A statement that fails would end the caller's transaction in PostgreSQL.
  const storable = (options: MessageOptions): MessageOptions => {
    if (!options?.tags?.length || columns.includes(tagsColumn)) return options;
    throw new OptionError(
      `This outbox cannot store tags. Run ALTER TABLE ${layout.name} ADD COLUMN ${tagsColumn} TEXT, then open the outbox again.`,
    );
  };
  let hasWarned = false;
  const activeTrace = (): TraceContext | undefined => {
    const trace = activeTracer()?.activeContext;
    if (trace === undefined || hasTraceColumn) return trace;
    const text = `The jobs of this outbox do not continue their traces. Run ALTER TABLE ${layout.name} ADD COLUMN ${traceColumn} TEXT, then open the outbox again.`;
    if (!hasWarned) emitWarning(text);
    hasWarned = true;
    return undefined;
  };
  const contextOf = (task: string | OutboxTask): RowContext | undefined =>
    hasTraceColumn && !(task as OutboxTask)?.input ? { ...activeTrace(), raw: true } : activeTrace();
  const relays = new Set<TableRelay>();
  const wake = (): void => {
    for (const relay of relays) relay.onWritten();
  };
  return {
    add(client: Client, task: string | OutboxTask, input: unknown, options: MessageOptions = {}) {
      wake();
      return insert(client, () => taskWrite(layout, task, input, storable(options), contextOf(task)));
    },
    put(client: Client, queue: string, body: unknown, options: MessageOptions = {}) {
      wake();
      return insert(client, () => ({ statement: layout.insert("message", queue, body, storable(options)) }));
    },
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
      return table.discard(id, queryMs).finally(wake);
    },
  };
}
