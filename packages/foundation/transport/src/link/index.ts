// The flow control of links, without sockets. The simulator runs it over its own network.
export { keptLinks, unusedMs } from "./outgoing.ts";
export { Window, type WindowLimits } from "./window.ts";
