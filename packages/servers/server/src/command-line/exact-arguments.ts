import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync } from "node:fs";
import type { Command, Option } from "commander";
import { SettingsError } from "../errors.ts";

/** Commander silently keeps only the last value of a repeated flag. Makes a command and its subcommands refuse that. */
export function guardRepeatedFlags(command: Command): void {
  for (const inner of command.commands) guardRepeatedFlags(inner);
  for (const option of command.options) if (option.required || option.optional) guard(command, option);
}

function guard(command: Command, option: Option): void {
  const parse = option.parseArg ?? ((text: string): unknown => text);
  if (option.variadic || /can be repeated/.test(option.description)) return;
  let earlierText: string | undefined;
  option.argParser((text: string, earlier: unknown) => {
    const isRepeated = command.getOptionValueSource(option.attributeName()) === "cli";
    if (isRepeated && option.long === "--tags") return `${earlier},${text}`;
    if (isRepeated && text !== earlierText)
      throw new SettingsError(`${option.long} is given more than once. Give it only once.`);
    earlierText = text;
    return parse(text, earlier);
  });
}

/** Node.js replaces bytes that are not UTF-8 in its arguments. Linux still has the original. Throws `SettingsError`. */
export function checkEncoding(args: readonly string[]): void {
  const original = "/proc/self/cmdline";
  if (args.some((one) => one.includes("\uFFFD")) && existsSync(original) && !isUtf8(readFileSync(original)))
    throw new SettingsError("An argument is not valid UTF-8. Convert it, for example with iconv.");
}
