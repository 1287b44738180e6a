export type { OnceOptions, ProposeOptions, ReadOptions, Session } from "@coterie/log-engine";
export type { Closable } from "@coterie/node-kit";
export { drawHeight } from "./core/votes/draw-height.ts";
export { contradict, type Evidence, findEvidence } from "./core/votes/evidence.ts";
export * from "./errors.ts";
export type { Validator, Vote } from "./gen/bft.ts";
export type { Bft, BftEvents, BftStatus } from "./node/bft.ts";
export { chainOf, createBft } from "./node/create-bft.ts";
export { createKeys, type Keys } from "./node/keys.ts";
export type { BftOptions, BftValidator } from "./options.ts";
export {
  type Order,
  type OrderAction,
  signOrder,
  verifyEvidence,
} from "./stake/order.ts";
export * from "./stake/stake.ts";
