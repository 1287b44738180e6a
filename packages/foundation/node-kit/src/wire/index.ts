// Encoding and decoding of messages, which the remote calls share with @coterie/transport.
export { channelId } from "./channel-id.ts";
export { checkDecoded, encodeInto, refuseAsyncCodec } from "./checks.ts";
export { decodeNext } from "./decode.ts";
export { jsonCodec } from "./json.ts";
export { FrameReader } from "./reader.ts";
export { release } from "./release.ts";
export { FastWriter, type Lent } from "./writer.ts";
