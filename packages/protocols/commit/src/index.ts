export { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
export { OptionError } from "@coterie/options";
export { ChannelInUseError } from "@coterie/transport";
export type { StepState } from "./core/effects.ts";
export type { AbortReason, Ending } from "./core/outcome.ts";
export type { Site, TransactionId } from "./core/transaction-id.ts";
export type { InDoubt } from "./core/two-phase/participants-core.ts";
export { ConflictError, EndedError, LostError, UnavailableError } from "./errors.ts";
export type { Coordinator, CoordinatorEvents, Outcome } from "./node/coordinator.ts";
export { type CoordinatorHandle, createCoordinator } from "./node/open.ts";
export type { Transaction } from "./node/running-transaction.ts";
export { via } from "./node/subordinate.ts";
export { drawTimeline, type Step, type TimelineOptions } from "./node/timeline.ts";
export type { CoordinatorOptions, TransactionOptions } from "./options.ts";
export { type KeyValueSession, keyValueSession } from "./participants/key-values/key-value-session.ts";
export {
  type KeyValuesHandle,
  type KeyValuesOptions,
  keyValues,
  openKeyValues,
} from "./participants/key-values/key-values.ts";
export type { KeyValues } from "./participants/key-values/store.ts";
export { asMysqlPool } from "./participants/mysql/as-mysql-pool.ts";
export { type MysqlOptions, mysql } from "./participants/mysql/mysql.ts";
export type { MysqlCallbackPool, MysqlConnection, MysqlPool } from "./participants/mysql/mysql-pool.ts";
export { type MysqlResult, type MysqlSession, mysqlSession } from "./participants/mysql/mysql-session.ts";
export type * from "./participants/participant.ts";
export { asPgPool } from "./participants/postgres/as-pg-pool.ts";
export { type PostgresOptions, postgres } from "./participants/postgres/postgres.ts";
export type { PostgresClient, PostgresPool, PostgresResult } from "./participants/postgres/postgres-pool.ts";
export {
  type PostgresSession,
  postgresSession,
  type QueryResult,
} from "./participants/postgres/postgres-session.ts";
export { asPrismaAdapter, type PrismaAdapter } from "./participants/prisma/as-prisma-adapter.ts";
export {
  openReplicatedKeyValues,
  type ReplicatedKeyValues,
  type ReplicatedKeyValuesHandle,
  type ReplicatedKeyValuesOptions,
} from "./participants/replicated/replicated-key-values.ts";
export { addStaged, type CommitAllOptions, commitAll } from "./participants/shards/commit-all.ts";
export { participantsOf } from "./participants/shards/shard-participant.ts";
export type { SqliteDatabase, SqliteStatement } from "./participants/sqlite/connection.ts";
export { type SqliteOptions, sqlite } from "./participants/sqlite/sqlite.ts";
