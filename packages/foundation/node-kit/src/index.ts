export { OptionError } from "@coterie/options";
export { asRunningWork, reserveShare, withoutContext } from "#context";
export { type Closable, closable } from "./closable.ts";
export type { Core, Effect, Persist, Send } from "./core.ts";
export { type Driver, type DriverParts, type DrivingHost, drive } from "./driver.ts";
export {
  BusyError,
  errorText,
  type FailureOptions,
  InvariantError,
  invariant,
  NewerDataError,
  StoppedError,
  TimeoutError,
} from "./errors.ts";
export type { Host } from "./host/host.ts";
export { nextOpening, type Opening } from "./host/opening.ts";
export { processIdOf } from "./host/process-id.ts";
export { requireHost } from "./host/require-host.ts";
export { withHost, withTransport } from "./host/with-host.ts";
export { Events, guarded, ListenerError } from "./monitoring/events.ts";
export {
  type Health,
  type HealthParts,
  journalExtent,
  NodeHealth,
  reportRepair,
  type Scrub,
} from "./monitoring/health.ts";
export {
  fieldsOfError,
  type Log,
  type LogFields,
  type Logger,
  type LogLevel,
  openLog,
} from "./monitoring/log.ts";
export {
  type MeasuredPart,
  type Metric,
  type MetricsDescription,
  MetricsRegistry,
  type MetricsSource,
  snakeCase,
} from "./monitoring/metrics.ts";
export { prometheusMetrics } from "./monitoring/prometheus.ts";
export { HoldingChannel, isStalled } from "./network/holding-channel.ts";
export { allowingForLinks, LateAnswers } from "./network/late-answers.ts";
export { checkNode } from "./node-version.ts";
export { type Random, seededRandom } from "./random.ts";
export { Patience } from "./retries/patience.ts";
export { isSqliteLocked, retryWhileSqliteIsLocked, type SqliteConnection } from "./retries/sqlite-locks.ts";
export { type SystemClockOptions, systemClock } from "./time/system-clock.ts";
export { Deadline, endsWithin, sleep, sleepUntil, within, withTimeLimit } from "./time/time-limits.ts";
export { type WaitFailures, Waiting } from "./time/waiting.ts";
export { describeError, type ErrorInfo, messagesOf, rebuildError } from "./values/error-info.ts";
export { Fifo } from "./values/fifo.ts";
export { Heap } from "./values/heap.ts";
export { findJsonLoss, type JsonLossOptions } from "./values/json-loss.ts";
export { deleteOldest, oldestKey } from "./values/oldest.ts";
export type { CannotBeStored, NoFaults, Storable } from "./values/storable.ts";
export { isBytes, isDate, isError, kindOfValue, type ValueKind } from "./values/value-kind.ts";
export { bytesCodec } from "./wire/bytes-codec.ts";
