export { encodeCommandIn, Slabs } from "./command.ts";
