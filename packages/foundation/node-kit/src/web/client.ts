// The client's end of a WebSocket. This module also runs in browsers.
export { shareClass } from "@coterie/options";
export { POLICY } from "./handshake.ts";
export { type LinkProblem, later, WebSocketLink, type WebSocketLinkSettings } from "./link.ts";
export { addListener, notify, reportListenerError } from "./listeners.ts";
