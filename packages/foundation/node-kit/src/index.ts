export * from "@coterie/options";
export * from "@coterie/ports";
export { asRunningWork, reserveShare, withoutContext } from "#context";
export { bytesCodec } from "./bytes-codec.ts";
export type { Core, Effect, Persist, Send } from "./core.ts";
export { type Driver, type DriverParts, type DrivingHost, drive } from "./driver.ts";
export { describeError, type ErrorInfo, messagesOf, rebuildError } from "./error-info.ts";
export * from "./errors.ts";
export { Events, guarded, ListenerError } from "./events.ts";
export {
  type Health,
  type HealthParts,
  journalExtent,
  NodeHealth,
  reportRepair,
  type Scrub,
} from "./health.ts";
export type { Host } from "./host.ts";
export { findJsonLoss, type JsonLossOptions } from "./json-loss.ts";
export { allowingForLinks, LateAnswers } from "./late-answers.ts";
export { fieldsOfError, type Log, type LogFields, type Logger, type LogLevel, openLog } from "./log.ts";
export { MetricsBoard, MetricsRegistry, type MetricsSource, snakeCase } from "./metrics.ts";
export { checkNode } from "./node-version.ts";
export { nextOpening, type Opening } from "./opening.ts";
export { Patience } from "./patience.ts";
export { processIdOf } from "./process-id.ts";
export { type Random, seededRandom } from "./random.ts";
export { isSqliteLocked, retryWhileSqliteIsLocked, type SqliteConnection } from "./sqlite-locks.ts";
export type { CannotBeStored, NoFaults, Storable } from "./storable.ts";
export { type SystemClockOptions, systemClock } from "./system-clock.ts";
export { Deadline, endsWithin, sleep, sleepUntil, within, withTimeLimit } from "./time-limits.ts";
export { isBytes, isDate, isError, kindOfValue, type ValueKind } from "./value-kind.ts";
export { type WaitFailures, Waiting, type Without } from "./waiting.ts";
export { withHost, withTransport } from "./with-host.ts";
