import { OptionError } from "@coterie/options";

/** The folder belongs to another node or another cluster. */
export class ForeignFolderError extends Error {
  readonly code = "HOST_FOREIGN_FOLDER";
  override readonly name = "ForeignFolderError";
  constructor(directory: string, found: string, wanted: string) {
    super(
      `${directory} belongs to ${found}, not to ${wanted}. A node must not use another node's data. Give this node its own folder, or an empty one.`,
    );
  }
}

/** A node has started on the folder so often that its epochs are used up. */
export class WornFolderError extends Error {
  readonly code = "HOST_FOLDER_WORN";
  override readonly name = "WornFolderError";
  constructor(directory: string, starts: number) {
    super(
      `A node has started ${starts} times on ${directory}, and cannot start more often. Remove the node from its groups, and add it again with an empty folder.`,
    );
  }
}

/** An option of `createHost` is invalid. */
export class HostOptionError extends OptionError {
  override readonly code = "HOST_OPTION";
  override readonly name = "HostOptionError";
}
