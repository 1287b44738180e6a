export { transportContract } from "./cases.ts";
export type * from "./network.ts";
