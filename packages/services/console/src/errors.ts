import { OptionError, shareClass } from "@coterie/options";

/**
 * An argument of `createConsole` is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class ConsoleOptionError extends OptionError {
  override readonly code = "CONSOLE_OPTION";
  override readonly name = "ConsoleOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ConsoleOptionError,
    "console.ConsoleOptionError",
  );
}
