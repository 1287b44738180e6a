// The exports that also run in browsers.
export { bytesCodec } from "@coterie/node-kit";
export { jsonCodec } from "./wire/json.ts";
export { FastWriter } from "./wire/writer.ts";
