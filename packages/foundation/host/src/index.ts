export * from "@coterie/node-kit";
export { lockFolder } from "@coterie/storage";
export { FolderInUseError, FolderLockError } from "@coterie/storage/errors";
export { FastWriter, jsonCodec } from "@coterie/transport/codecs";
export { createHost } from "#node/create-host";
export { dataFolderOf } from "#node/data-folder";
export { adoptFolder, folderOwner } from "#node/folder";
export { keysFromSecretFile } from "#node/secret-file";
export type { HostOptions } from "./create-host.ts";
export type { DataFolder } from "./data-folder.ts";
export { raiseFormat } from "./data-format.ts";
export {
  ForeignFolderError,
  HostOptionError,
  NewerDataError,
  OutdatedFolderError,
  WornFolderError,
} from "./errors.ts";
