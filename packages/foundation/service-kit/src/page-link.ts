// The page's end of a WebSocket. This module also runs in browsers.
export { POLICY } from "./pages/handshake.ts";
export { type LinkProblem, later, PageLink, type PageLinkSettings } from "./pages/link.ts";
export { addListener, notify, reportListenerError } from "./pages/listeners.ts";
