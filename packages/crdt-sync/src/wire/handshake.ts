/** A page offers this subprotocol first. Earlier servers select the first offer, whatever it is, and are recognized by that. */
export const EARLIER_PROTOCOL = "coterie";
/** The server sends `limits` first, and answers requests. */
export const PROTOCOL = "coterie.2";
/** Like `PROTOCOL`, but the page's first message is a text with the names of its origin cookies. */
export const CHECKED_PROTOCOL = "coterie.2.check";

/** Start of the name of a cookie that the server sets in its handshake. Only pages of the same host can read it. */
export const ORIGIN_COOKIE = "coterie-origin-";

/** WebSocket close codes: the page has violated the protocol, or the server does not accept the page's origin. */
export const POLICY = 1008;
export const WRONG_ORIGIN = 4403;
