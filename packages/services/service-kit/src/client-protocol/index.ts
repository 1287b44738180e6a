// A client's end of the protocol between clients and nodes.
export { type Carrier, type CarrierListener, carrierPair } from "./carrier.ts";
export { type CallOptions, Link, type LinkOptions } from "./client/link.ts";
export type { LinkToken } from "./client/link-options.ts";
export { keepPolling } from "./client/polling.ts";
export { type LogReply, RemoteLog, type RemoteLogOptions } from "./client/remote-log.ts";
export {
  AccessDeniedError,
  ClusterChangedError,
  type ErrorClasses,
  receivedError,
  type SentError,
  sentError,
  UnsupportedError,
} from "./errors.ts";
export { type Feature, featureNames, features, MissingFeatures } from "./features.ts";
export {
  drainMs,
  expiringMsOf,
  frameBytesMax,
  protocolVersion,
  remoteLimits,
  type TokenLife,
  type Welcome,
} from "./frames.ts";
export { type MemoryShare, RequestMemory } from "./gateway/request-memory.ts";
export { publicMarkOf } from "./public-mark.ts";
export { isRefusalOf1x } from "./versions.ts";
