// Both ends of the client protocol on real sockets.
export { acceptWebSocket, bearerTokenOf } from "./accept.ts";
export { isFakeTimer } from "./fake-timers.ts";
export { systemLink } from "./system-link.ts";
export { gatewayUrl, isConnectRequest, webSocketCarrier, webSocketDialer } from "./web-socket.ts";
