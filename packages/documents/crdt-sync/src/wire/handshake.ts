/** The subprotocol that the server selects. It says nothing about the version. */
export const PROTOCOL = "coterie.2";
/** Like `PROTOCOL`, but the page's first message is a text with the names of its origin cookies. */
export const CHECKED_PROTOCOL = "coterie.2.check";

/** The version of the messages. A client offers its highest one, and the server's `welcome` names the one that both use. */
export const WIRE_VERSION = 1;
/** With the version appended, a subprotocol that is offered, but never selected. Browsers can send no other header. */
export const VERSION_PREFIX = "coterie.wire.";
