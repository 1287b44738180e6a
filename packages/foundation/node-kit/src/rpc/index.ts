// Remote calls and streams on any `Transport`. @coterie/transport re-exports and documents them.
export type { StreamSource } from "../stream/outgoing.ts";
export { createStreams, type FetchOptions, type Streams, type StreamsOptions } from "../stream/streams.ts";
export type { CallOptions } from "./calls.ts";
export * from "./errors.ts";
export { failureOf } from "./failure.ts";
export type { CleanupMethod, Handler, IncomingCall, Method, ServeOptions } from "./method.ts";
export { createRpc, type Rpc, type RpcDependencies, type RpcOptions } from "./rpc.ts";
export { Sending } from "./sending.ts";
