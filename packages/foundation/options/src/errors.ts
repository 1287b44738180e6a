import { shareClass } from "./share-class.ts";

/**
 * An option or argument is invalid. Most packages' option errors extend this class.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class OptionError extends Error {
  readonly code: string = "COTERIE_OPTION";
  override readonly name: string = "OptionError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "options.OptionError");
}

/** The class of the error to throw for an invalid option. */
export type OptionErrorClass = new (message: string) => Error;

/**
 * A bundle for browsers called a function that needs Node.js, for example to open a file or a socket.
 * - May have happened: no
 * - What to do: Use the replacement that the message names. If the bundle is meant for Node.js, set the bundler's platform to `node`.
 */
export class NodeOnlyError extends Error {
  readonly code = "COTERIE_NODE_ONLY";
  override readonly name = "NodeOnlyError";
  readonly mayCommit = false;
  constructor(what: string, advice: string) {
    super(`${what} needs Node.js, but this code was bundled for browsers. ${advice}`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NodeOnlyError, "options.NodeOnlyError");
}
