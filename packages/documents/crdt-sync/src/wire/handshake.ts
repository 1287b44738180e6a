/** A client offers this subprotocol first. Earlier servers select the first offer, whatever it is, and are recognized by that. */
export const EARLIER_PROTOCOL = "coterie";
/** The server sends `limits` first, and answers requests. */
export const PROTOCOL = "coterie.2";
/** Like `PROTOCOL`, but the page's first message is a text with the names of its origin cookies. */
export const CHECKED_PROTOCOL = "coterie.2.check";
/** Offered, but never selected. The server then sends `welcome` in place of `limits`. */
export const SUMMARY_PROTOCOL = "coterie.3";
