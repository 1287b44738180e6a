// In a bundle for browsers, each import of `#node/...` leads to this file.
import { NodeOnlyError } from "@coterie/options";

const advice = "In a browser, run the nodes on the hosts of @coterie/simulation.";

export async function createHost(): Promise<never> {
  throw new NodeOnlyError("createHost", advice);
}

export function dataFolderOf(): never {
  throw new NodeOnlyError("dataFolderOf", advice);
}

export async function adoptFolder(): Promise<never> {
  throw new NodeOnlyError("adoptFolder", advice);
}

export async function folderOwner(): Promise<never> {
  throw new NodeOnlyError("folderOwner", advice);
}

export async function keysFromSecretFile(): Promise<never> {
  throw new NodeOnlyError("keysFromSecretFile", advice);
}
