// Remote calls and streams on any `Transport`. @coterie/transport re-exports and documents them.

export * from "../transport-errors.ts";
export type { CallOptions } from "./calls.ts";
export { requireDependencies } from "./dependencies.ts";
export { failureOf } from "./failure.ts";
export { idsOf } from "./ids.ts";
export type { CleanupMethod, Handler, IncomingCall, Method, ServeOptions } from "./method.ts";
export { createRpc, type Rpc, type RpcDependencies, type RpcHandle, type RpcOptions } from "./rpc.ts";
export { Sending } from "./sending.ts";
export type { StreamSource } from "./streams/source.ts";
export {
  createStreams,
  type FetchOptions,
  type Streams,
  type StreamsHandle,
  type StreamsOptions,
} from "./streams/streams.ts";
export { TransferWindow } from "./streams/transfer-window.ts";
