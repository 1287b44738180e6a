import { createRequire } from "node:module";
import { hostname } from "node:os";

/** GET_PROCESSOR_NAME: the name of this machine. */
export function processorName(): string {
  return hostname();
}

/** GET_LIBRARY_VERSION: the name and version of this package. */
export function libraryVersion(): string {
  const { name, version } = createRequire(import.meta.url)("@coterie/mpi/package.json");
  return `${name} ${version}`;
}
