export type { ErrorInfo } from "@coterie/node-kit";
export type { Found } from "./core/commands.ts";
export type { AttemptOutcome, LifeState } from "./core/history/life.ts";
export type { MessageState } from "./core/inspection.ts";
export type { Death } from "./core/message.ts";
export {
  DeliveryCancelledError,
  DeliveryLostError,
  FlowConflictError,
  GroupLimitError,
  NoMessageError,
  NoQueueError,
  QueueCorruptError,
  QueueElsewhereError,
  QueueFullError,
  QueueInUseError,
} from "./errors.ts";
export type { Queues } from "./node/base-queues.ts";
export { type ConcurrencyLimit, createConcurrencyLimit } from "./node/delivery/concurrency-limit.ts";
export type { ChildOutcome, Delivery } from "./node/delivery/delivery.ts";
export type { Consumer, Handler } from "./node/delivery/worker.ts";
export type {
  Attempt,
  History,
  LivesPage,
  MessageLife,
  ReportOptions,
  SearchOptions,
  StreamOptions,
} from "./node/history/types.ts";
export type { Counts, MessageInfo, MessagesPage, QueueInfo, QueuesPage } from "./node/inspector.ts";
export type { Queue, WaitingMessage } from "./node/named-queue.ts";
export { createQueues } from "./node/queues.ts";
export { reasonOf, rejectionOf } from "./node/retries/reason.ts";
export type {
  Flow,
  FlowOptions,
  ListMessagesOptions,
  ListQueuesOptions,
  NotifyOptions,
  OpenLog,
  OtherCluster,
  PutOptions,
  QueueOptions,
  QueuesLog,
  QueuesOptions,
  RejectOptions,
  RequeueOptions,
} from "./options.ts";
