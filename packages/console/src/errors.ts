import { OptionError } from "@coterie/host";

/** An argument of `createConsole` is invalid. */
export class ConsoleOptionError extends OptionError {
  override readonly code = "CONSOLE_OPTION";
  override readonly name = "ConsoleOptionError";
}
