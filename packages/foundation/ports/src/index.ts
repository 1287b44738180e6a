export { compareBytes, concatBytes, equalBytes, utf8Length } from "./bytes.ts";
export type { Cancel, Clock, Wait } from "./clock.ts";
export type { Codec } from "./codec.ts";
export { crc32ByTables } from "./crc32.ts";
export type { Disk, DiskFile } from "./disk.ts";
export { escapeMarkup, escapeXml } from "./markup.ts";
export { isNodeId, type NodeId } from "./node-id.ts";
export type { StateDatabase, StateDisk, StateReader, StateStatement, StateWriter } from "./state-disk.ts";
export type {
  Channel,
  ChannelOptions,
  LinkStatus,
  QueuedMessage,
  Receiver,
  SendOptions,
  SendWatcher,
  Transport,
} from "./transport.ts";
