// The part of this package that also runs in browsers.
export * from "@coterie/node-kit";
export { FolderInUseError, FolderLockError } from "@coterie/storage/errors";
export { FastWriter, jsonCodec } from "@coterie/transport/codecs";
export {
  ForeignFolderError,
  HostOptionError,
  NewerDataError,
  OutdatedFolderError,
  WornFolderError,
} from "./errors.ts";
