export type { Closable } from "@coterie/host";
export { ExpelledError, NotEnteredError } from "./errors.ts";
export { createMutex, type Held, type Mutex } from "./node/mutex-node.ts";
export type { MutexOptions } from "./options.ts";
