export { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
export { OptionError } from "@coterie/options";
export { DiskError, DiskFullError, JournalCorruptError } from "@coterie/storage/errors";
export {
  AwayTooLongError,
  TableFullError,
  TooFewHoldersError,
  UndecodableValueError,
  ValueTooLargeError,
} from "./errors.ts";
export { createChord } from "./node/chord-node.ts";
export type { Chord, Dht, DhtNode, Found, Kept, PutOptions, Route, WriteOptions } from "./node/dht.ts";
export { createDht } from "./node/dht-node.ts";
export { createKademlia } from "./node/kademlia-node.ts";
export { createMulticast, type Multicast, type Origin } from "./node/multicast-node.ts";
export type { ChordOptions, DhtOptions, KademliaOptions, MulticastOptions } from "./options.ts";
