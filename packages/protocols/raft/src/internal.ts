export { placeLeaders } from "./node/consensus-groups.ts";
