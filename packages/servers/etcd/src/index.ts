export type { Closable } from "@coterie/host";
export { EtcdOptionError } from "./errors.ts";
export type { CompactionOptions, EtcdOptions, ListenerOptions, TlsOptions } from "./options.ts";
export { type EtcdServer, serveEtcd } from "./server.ts";
