/** Logical clocks: causal order of events, and which events replicas have seen. */
export type { AllowUndefined } from "@coterie/options";
export { type CrdtVersion, compare } from "./compare.ts";
export { causalContext, mutableCausalContext } from "./context/causal-context.ts";
export { decodeCausalContext, encodeCausalContext } from "./context/codec.ts";
export type { Intervals } from "./context/intervals.ts";
export type * from "./context/types.ts";
export * from "./delivery/causal-delivery.ts";
export type { CausalMessage } from "./delivery/pending-messages.ts";
export type { LoggedEvent } from "./diagram/history.ts";
export { toShiViz } from "./diagram/shiviz.ts";
export { type DiagramOptions, spaceTimeDiagram } from "./diagram/svg.ts";
export { decodeDottedVersionVectorSet, encodeDottedVersionVectorSet } from "./dotted/codec.ts";
export {
  type DottedEntry,
  type DottedVersionVectorSet,
  dottedVersionVectorSet,
  type ValueOrder,
} from "./dotted/set.ts";
export * from "./errors.ts";
export * from "./hybrid/clock.ts";
export { decodeHybridStamp, type HybridStamp, hybridStamp, parseHybridStamp } from "./hybrid/stamp.ts";
export {
  type EventJSON,
  type IdJSON,
  type IntervalTreeClock,
  intervalTreeClock,
} from "./interval-tree/clock.ts";
export { decodeIntervalTreeClock, encodeIntervalTreeClock } from "./interval-tree/codec.ts";
export { createLamportClock, type LamportClock, type LamportStamp, lamportStamp } from "./lamport.ts";
export { decodeMatrixStamp, encodeMatrixStamp } from "./matrix/codec.ts";
export {
  createMatrixClock,
  type MatrixClock,
  type MatrixStamp,
  type MatrixStampJSON,
  matrixStamp,
} from "./matrix/matrix-clock.ts";
export { createStabilityTracker, type Laggard, type StabilityTracker } from "./matrix/stability.ts";
export type { Comparable, Ordering } from "./ordering.ts";
export type { Dot, ReplicaId } from "./replica.ts";
export * from "./vector/codec.ts";
export { keepHighest, type Pruned, type PrunePolicy, prune, retired } from "./vector/prune.ts";
export { createVectorClock, type VectorClock } from "./vector/vector-clock.ts";
export {
  type MutableVersionVector,
  mutableVersionVector,
  type ReadonlyVersionVector,
  type VersionVector,
  versionVector,
} from "./vector/version-vector.ts";
