/** Start of the name of a cookie that the server sets in its handshake. Only pages of the same host can read it. */
export const ORIGIN_COOKIE = "coterie-origin-";

/** WebSocket close codes: the client has violated the protocol, or the server does not accept the client's origin. */
export const POLICY = 1008;
export const WRONG_ORIGIN = 4403;
/** WebSocket close code: the server restarts. */
export const RESTART = 1012;
