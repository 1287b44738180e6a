export { type IndexPage, KeyIndex, type KeyIndexRoot, keyIndexSchema } from "./disk/key-index.ts";
export type { OpenState } from "./disk/lazy-commits.ts";
export { type Part, Parts, partsSchema } from "./disk/parts.ts";
export { realStateDisk } from "./disk/real-state-disk.ts";
export { RowCache } from "./disk/row-cache.ts";
export {
  type Bytes,
  bufferOf,
  type FileErrors,
  ifAvailable,
  isUnavailable,
  type Row,
  SqliteFile,
} from "./disk/sqlite-file.ts";
export { StateFiles, type StateFormat, type TransferSteps } from "./disk/state-files.ts";
