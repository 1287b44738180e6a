/** Earlier states of texts and documents: who wrote what, readable differences, restoring, and erasing. */
export {
  type AuthoredText,
  type AuthorsOptions,
  authors,
  type Credit,
  creditsAfterForgetting,
  type UserOf,
  type ValuePath,
} from "./authors.ts";
export {
  type Content,
  decodeLike,
  emptyLike,
  operationCount,
  operationCounts,
  type VersionOf,
} from "./content.ts";
export { copyContent } from "./copy.ts";
export { type Difference, difference } from "./difference.ts";
export { encodeWithoutHistory, eraseHistory, hasHistoryGap } from "./erase.ts";
export { rewriteUpdate } from "./relay.ts";
export { type Moment, restore, valueAt } from "./restore.ts";
export type { TextPiece } from "./text-pieces.ts";
