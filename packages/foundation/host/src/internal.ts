// For Coterie's own packages. Any release may change these exports.
export { PartStack } from "./part-stack.ts";
export * from "@coterie/node-kit/internal";
