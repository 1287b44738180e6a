// A program that uses a host gets the names of the manual here. Our own packages import each from the package that defines it.
export {
  BusyError,
  bytesCodec,
  type CannotBeStored,
  type Closable,
  type Core,
  drive,
  type Effect,
  Events,
  type Host,
  InvariantError,
  invariant,
  ListenerError,
  type LogFields,
  type Logger,
  type LogLevel,
  NewerDataError,
  nextOpening,
  processIdOf,
  prometheusMetrics,
  type Random,
  StoppedError,
  type Storable,
  seededRandom,
  sleep,
  systemClock,
  TimeoutError,
  Waiting,
  withHost,
  withoutContext,
  withTransport,
} from "@coterie/node-kit";
export { jsonCodec } from "@coterie/node-kit/wire";
export { NodeOnlyError, OptionError } from "@coterie/options";
export {
  type Cancel,
  type Channel,
  type Clock,
  type Codec,
  type Disk,
  isNodeId,
  type NodeId,
  type StateDisk,
  type Transport,
  type Wait,
} from "@coterie/ports";
export { lockFolder } from "@coterie/storage";
export { FolderInUseError, FolderLockError } from "@coterie/storage/errors";
export { createHost } from "#node/create-host";
export { dataFolderOf } from "#node/data-folder";
export { adoptFolder, folderOwner } from "#node/folder";
export { keysFromSecretFile } from "#node/secret-file";
export type { HostHandle, HostOptions } from "./create-host.ts";
export type { DataFolder } from "./data-folder.ts";
export { raiseFormat } from "./data-format.ts";
export { ForeignFolderError, HostOptionError, OutdatedFolderError, WornFolderError } from "./errors.ts";
