export type { Closable } from "@coterie/node-kit";
export { ExpelledError, NotEnteredError } from "./errors.ts";
export { createMutex, type Held, type Mutex } from "./node/mutex-node.ts";
export type { MutexOptions } from "./options.ts";
