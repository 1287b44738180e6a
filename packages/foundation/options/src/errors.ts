/**
 * An option or argument is invalid. Most packages' option errors extend this class.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class OptionError extends Error {
  readonly code: string = "COTERIE_OPTION";
  override readonly name: string = "OptionError";
  readonly mayCommit = false;
}
