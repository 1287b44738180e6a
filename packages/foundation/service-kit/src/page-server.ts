// The server's end of the WebSockets and HTTP requests of pages.
export { PageAcceptor, type PageAcceptorSettings } from "./pages/acceptor.ts";
export { readBody, readChunks } from "./pages/body.ts";
export { POLICY, RESTART } from "./pages/handshake.ts";
export {
  FOREIGN_HOST,
  FOREIGN_ORIGIN,
  hasFixedHost,
  hidesAddress,
  isCrossOrigin,
  isFromPage,
  isLink,
  isLocalRequest,
  isLoopback,
  isRebound,
  type Refusal,
  type RequestHead,
  refusalOf,
} from "./pages/origin.ts";
export { callAuthorize, Heartbeat, type Later, SILENCE_MS_MAX } from "./pages/timeouts.ts";
