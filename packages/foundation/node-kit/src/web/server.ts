// The server's end of WebSockets and HTTP requests.
export { WebSocketAcceptor, type WebSocketAcceptorSettings } from "./acceptor.ts";
export { readBody, readChunks } from "./body.ts";
export { POLICY, RESTART } from "./handshake.ts";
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
} from "./origin.ts";
export { callAuthorize, Heartbeat, type Later, SILENCE_MS_MAX } from "./timeouts.ts";
export { declineUpgrade, isOnlyUpgradeListener, offersOtherThanWebSocket } from "./upgrade-offers.ts";
