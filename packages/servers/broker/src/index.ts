export type {
  HashingAlgorithm,
  Parameter,
  Permission,
  Policy,
  TopicPermission,
} from "./core/access/records.ts";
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
} from "./node/admin-types.ts";
export type {
  Broker,
  BrokerHandle,
  BrokerNode,
  MessageReport,
  QueuePlace,
  QueueReport,
} from "./node/broker.ts";
export { createBroker } from "./node/create-broker.ts";
export type { Format } from "./node/formats.ts";
export type {
  BrokerLog,
  BrokerLogOptions,
  BrokerOptions,
  ListenerOptions,
  MqttOptions,
  OpenLog,
  TlsOptions,
} from "./options.ts";
