// The exports that also run in browsers.
export { bytesCodec } from "@coterie/node-kit";
export { FastWriter, jsonCodec } from "@coterie/node-kit/wire";
