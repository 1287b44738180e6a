export { bytesCodec, type Closable, type SystemClockOptions, systemClock } from "@coterie/node-kit";
export {
  type CallOptions,
  createRpc,
  createStreams,
  type FetchOptions,
  type Handler,
  type IncomingCall,
  type Method,
  type Rpc,
  type RpcDependencies,
  type RpcHandle,
  type RpcOptions,
  type ServeOptions,
  type StreamSource,
  type Streams,
  type StreamsHandle,
  type StreamsOptions,
} from "@coterie/node-kit/rpc";
export { encodeInto, FastWriter, jsonCodec } from "@coterie/node-kit/wire";
export { type AllowUndefined, NodeOnlyError } from "@coterie/options";
export {
  type Cancel,
  type Channel,
  type ChannelOptions,
  type Clock,
  type Codec,
  isNodeId,
  type LinkStatus,
  type NodeId,
  type Receiver,
  type SendOptions,
  type Transport,
  type Wait,
} from "@coterie/ports";
export { generateKeys, keysFromSecret, keysFromSecrets } from "#node/security/keys";
export { checkLibzmq, createZmqTransport } from "#node/zmq/create";
export * from "./errors.ts";
export type { Encounter, Greeting } from "./greeting.ts";
export {
  type MemoryNetwork,
  type MemoryNetworkHandle,
  type MemoryTransportOptions,
  memoryNetwork,
} from "./memory/network.ts";
export { objectCodec } from "./object-codec.ts";
export type { CertificateOptions, ZmqTransportOptions } from "./options.ts";
export type { OutboxOptions } from "./outbox/outbox.ts";
export { createPusher, type Pusher, type PusherHandle, type PusherOptions } from "./pipeline/pusher.ts";
export {
  createWorker,
  type PipelineWorker,
  type PipelineWorkerHandle,
  type WorkerOptions,
} from "./pipeline/worker.ts";
export {
  createTopics,
  type Publication,
  type Topics,
  type TopicsHandle,
  type TopicsOptions,
} from "./publish/topics.ts";
export { type RefusedListener, type RefusedPeer, warnOfRefusal } from "./refused-peers.ts";
export { callGroup, type FirstGroupAnswers, type GroupAnswers, type GroupCallOptions } from "./rpc/group.ts";
export {
  type ExportedObject,
  type ExportedObjectHandle,
  exportObject,
  followReference,
  type Reference,
  type ReferenceHandle,
} from "./rpc/reference.ts";
export * from "./rpc/service.ts";
export type { KeyPair, SecurityOptions, SharedKeys } from "./security/keys.ts";
export { whyGuessable } from "./security/secret-flaws.ts";
export type { TransportHandle } from "./zmq/create.ts";
export type { LinkChange } from "./zmq/link-changes.ts";
export type { Refusal } from "./zmq/refusal-events.ts";
