export * from "./definition.ts";
export type * from "./objects.ts";
