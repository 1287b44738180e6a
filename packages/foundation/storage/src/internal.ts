export { withDescriptor } from "./disk/descriptors.ts";
export { fileMode, folderMode } from "./disk/modes.ts";
export { FileSystem, isFolder } from "./disk/threads/file-system.ts";
