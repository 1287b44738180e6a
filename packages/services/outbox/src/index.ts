export {
  type DrizzleTransaction,
  fromDrizzle,
  fromKnex,
  fromKysely,
  fromPrisma,
  type KnexTransaction,
  type KyselyTransaction,
  type PrismaTransaction,
  type TransactionAdapter,
} from "./adapters.ts";
export type { Services } from "./destination.ts";
export { OutboxDeliveryError, OutboxDuplicateError, OutboxTableError } from "./errors.ts";
export type { ListOptions, MessageOptions, OutboxOptions, RelayOptions } from "./options.ts";
export type { Outbox, OutboxTask, OutboxWrites } from "./outbox.ts";
export {
  type OpenedPostgresOutbox,
  openPostgresOutbox,
  type PostgresClient,
  type PostgresOutbox,
  type PostgresPool,
} from "./postgres.ts";
export type { Relay } from "./relay.ts";
export {
  type OpenedSqliteOutbox,
  openSqliteOutbox,
  type SqliteDatabase,
  type SqliteOutbox,
} from "./sqlite.ts";
export type { FailedRow, OutboxCounts } from "./table.ts";
