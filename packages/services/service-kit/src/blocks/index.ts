export { Admission, type AdmissionOptions } from "./calls/admission.ts";
export { Batcher, type BatcherOptions, type BatchSize, takeFitting } from "./calls/batcher.ts";
export { ChangeWaiter } from "./calls/change-waiter.ts";
export { drawKey, keyedBy, keyOption } from "./calls/idempotency-key.ts";
export { insist } from "./calls/insist.ts";
export { rethrowAfter } from "./calls/rethrow-after.ts";
export { ClockJumps } from "./clock-jumps.ts";
export {
  type InputIssue,
  InvalidInputError,
  isStandardSchema,
  parseInput,
  rawInput,
  type StandardSchema,
  validateInput,
} from "./jobs/input-schema.ts";
export {
  demandRemovable,
  type InternalQueue,
  internalQueueOf,
  isReservedQueue,
  type QueueOwner,
} from "./jobs/internal-queues.ts";
export { type OwningRun, ownerOption, owning } from "./jobs/job-owner.ts";
export { checkTags } from "./jobs/job-tags.ts";
export { NonRetryableError, retryDelayOf } from "./jobs/non-retryable.ts";
export { LeaderDuty, type LeaderDutyOptions, type Task } from "./leader-duty.ts";
export { LogClock, type LogTime } from "./log-clock.ts";
export { Marker } from "./marker.ts";
export {
  awaitsVote,
  type ChangeableGroup,
  changeMembers,
  isChanging,
  type MemberChange,
  type MemberChangeOptions,
  type MemberPolicy,
  Reconciler,
} from "./members/reconciler.ts";
export { openReports, VoteKeeper, type VoteKeeperOptions } from "./members/vote-keeper.ts";
export {
  type GroupOptions,
  type OpenedGroup,
  type OpenGroupOptions,
  type OpenLog,
  openGroup,
} from "./open-group.ts";
export { LeaseDeadline } from "./sessions/lease-deadline.ts";
export {
  type SessionCommands,
  type SessionDemand,
  type SessionEvents,
  SessionKeeper,
  type SessionKeeperOptions,
} from "./sessions/session-keeper.ts";
export { SessionRequests } from "./sessions/session-requests.ts";
export { ChunkWriter, chunkBytesMax } from "./streams/chunk-writer.ts";
export { endMessage, eventStream, keepAliveMs } from "./streams/event-stream.ts";
export {
  abortableStream,
  type OutputStream,
  type StreamEvent,
  type StreamStatus,
} from "./streams/output-stream.ts";
export { StreamText } from "./streams/stream-text.ts";
export {
  continuing,
  type TraceContext,
  traceIdIn,
  traceOption,
  untraced,
  validTraceContext,
} from "./tracing/trace-context.ts";
export { activeTracer, type Span, type SpanAttributes } from "./tracing/tracer.ts";
export { VersionFloor } from "./version-floor.ts";
export { waitForGroup } from "./wait-for-group.ts";
