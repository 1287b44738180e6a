export type { Closable } from "@coterie/node-kit";
export { EtcdOptionError } from "./errors.ts";
export type { CompactionOptions, EtcdOptions, ListenerOptions, TlsOptions } from "./options.ts";
export { type EtcdServer, serveEtcd } from "./server.ts";
