export type { Closable } from "@coterie/node-kit";
export type {
  HashingAlgorithm,
  Parameter,
  Permission,
  Policy,
  TopicPermission,
} from "./core/access/records.ts";
export { createBroker } from "./create-broker.ts";
export { BrokerCorruptError, BrokerOptionError, BrokerRefusedError, type RefusalReason } from "./errors.ts";
export { type Management, type ManagementOptions, serveManagement } from "./management/listener.ts";
export type {
  BrokerAdmin,
  ConnectionReport,
  PolicyChange,
  UserChange,
  UserReport,
  VhostChange,
  VhostReport,
} from "./node/access/admin-types.ts";
export type {
  Broker,
  BrokerHandle,
  MessageReport,
  QueuePlace,
  QueueReport,
} from "./node/broker.ts";
export type { Format } from "./node/conversion/formats.ts";
export type {
  BrokerLog,
  BrokerLogOptions,
  BrokerOptions,
  ListenerOptions,
  MqttOptions,
  OpenLog,
  TlsOptions,
} from "./options.ts";
