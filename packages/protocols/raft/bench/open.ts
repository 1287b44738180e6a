export { createRaft as open } from "../src/index.ts";
