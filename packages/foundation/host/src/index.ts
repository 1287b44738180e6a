export { lockFolder } from "@coterie/storage";
export * from "./browser.ts";
export { createHost, type HostOptions } from "./create-host.ts";
export { type DataFolder, dataFolderOf } from "./data-folder.ts";
export { adoptFolder, folderOwner } from "./folder.ts";
export { keysFromSecretFile } from "./secret-file.ts";
