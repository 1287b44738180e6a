// A client's end of the protocol between clients and nodes.
export { type Carrier, type CarrierListener, carrierPair } from "./remote/carrier.ts";
export {
  AccessDeniedError,
  type ErrorClasses,
  receivedError,
  type SentError,
  sentError,
} from "./remote/errors.ts";
export { frameBytesMax, protocolVersion, remoteLimits } from "./remote/frames.ts";
export { type CallOptions, Link, type LinkOptions } from "./remote/link.ts";
export { publicMarkOf } from "./remote/public-mark.ts";
export { type LogReply, RemoteLog, type RemoteLogOptions } from "./remote/remote-log.ts";
export { type MemoryShare, RequestMemory } from "./remote/request-memory.ts";
