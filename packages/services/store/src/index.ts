export type { Closable } from "@coterie/node-kit";
export type { Data, Keys } from "./bytes.ts";
export type { Relation } from "./core/commands.ts";
export { Entry } from "./entry.ts";
export {
  CompactedError,
  FutureRevisionError,
  LeaseLostError,
  StoreCorruptError,
  StoreLimitError,
  StoreOptionError,
  StoreValueError,
} from "./errors.ts";
export { type HistorySource, historyId } from "./history-id.ts";
export { createStore, type OpenLog, type StoreLogOptions, type StoreOptions } from "./node/open.ts";
export type * from "./store.ts";
export type { Condition, PutOptions, Step, StepResult, Txn, TxnResult } from "./transaction.ts";
export type * from "./view/interface.ts";
export { storeView } from "./view/view.ts";
