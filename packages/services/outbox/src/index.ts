export type { Services } from "./destination.ts";
export { OutboxDeliveryError, OutboxDuplicateError, OutboxTableError } from "./errors.ts";
export type { ListOptions, MessageOptions, OutboxOptions, RelayOptions } from "./options.ts";
export type { Outbox } from "./outbox.ts";
export {
  openPostgresOutbox,
  type PostgresClient,
  type PostgresOutbox,
  type PostgresPool,
} from "./postgres.ts";
export type { Relay } from "./relay.ts";
export { openSqliteOutbox, type SqliteDatabase, type SqliteOutbox } from "./sqlite.ts";
export type { FailedRow, OutboxCounts } from "./table.ts";
