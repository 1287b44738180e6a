export type { Closable } from "@coterie/node-kit";
export type { File, FileAcl } from "./core/machine.ts";
export type { LockInfo, LocksPage, SessionInfo, SessionsPage } from "./core/overview.ts";
export type { Acl, Change, Content } from "./core/state.ts";
export type { Page } from "./core/tree.ts";
export {
  ConflictError,
  DeniedError,
  EphemeralError,
  FullError,
  LockBusyError,
  LockLostError,
  LockTimeoutError,
  NotEmptyError,
  StaleTokenError,
  WatchBehindError,
} from "./errors.ts";
export type * from "./files.ts";
export { createGuard, type Guard } from "./guard.ts";
export type { Coordination, CoordinationEvents, Holding, Work } from "./node/coordination.ts";
export type { Names } from "./node/names.ts";
export { createCoordination } from "./node/open.ts";
export type { SessionsOptions } from "./node/overview.ts";
export type { Rights } from "./node/rights.ts";
export type { CoordinationLog, CoordinationOptions, LockOptions, OpenLog } from "./options.ts";
