// The server's end of the WebSockets of pages.
export { PageAcceptor, type PageAcceptorSettings } from "./pages/acceptor.ts";
export { POLICY, RESTART } from "./pages/handshake.ts";
export { callAuthorize, Heartbeat, type Later, SILENCE_MS_MAX } from "./pages/timeouts.ts";
