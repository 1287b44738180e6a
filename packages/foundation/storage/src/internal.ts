export { withDescriptor } from "./descriptors.ts";
export { fileMode, folderMode } from "./modes.ts";
export { FileSystem, isFolder } from "./threads/file-system.ts";
