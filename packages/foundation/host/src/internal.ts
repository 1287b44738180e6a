// For Coterie's own packages. Any release may change these exports.

export * from "@coterie/node-kit/internal";
export { PartStack } from "./part-stack.ts";
