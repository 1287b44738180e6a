export { type IndexPage, KeyIndex, type KeyIndexRoot, keyIndexSchema } from "./key-index.ts";
export type { OpenState } from "./lazy-commits.ts";
export { type Part, Parts, partsSchema } from "./parts.ts";
export { realStateDisk } from "./real-state-disk.ts";
export { RowCache } from "./row-cache.ts";
export {
  type Bytes,
  bufferOf,
  type FileErrors,
  ifAvailable,
  isUnavailable,
  type Row,
  SqliteFile,
} from "./sqlite-file.ts";
export { StateFiles, type StateFormat, type TransferSteps } from "./state-files.ts";
