import { divertWarnings, OptionError } from "@coterie/options";
import { printable } from "@coterie/options/internal";
import { withoutContext } from "#context";
import { errorText } from "../errors.ts";

/** What a message is about, such as `{ node: "a", queue: "mail" }`. */
export type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;

export type LogLevel = "info" | "warn" | "error";

/** A logger whose methods take the fields first, as those of pino and bunyan do. */
export type Logger = Readonly<Record<LogLevel, (fields: LogFields, message: string) => unknown>>;

/** The messages of one node or client. */
export interface Log {
  /** Without a logger, `warn` and `error` are process warnings, and `info` is dropped. Never throws. */
  write(level: LogLevel, text: string, fields?: LogFields): void;
  /** Leaves the warnings of the process to an earlier log, or to Node.js. `write` still works. */
  close(): void;
}

const levels: readonly LogLevel[] = ["info", "warn", "error"];

/**
 * Opens a log that adds `common` to the fields of each message. Until it is closed, its logger also gets the warnings that concern
 * the whole process. Throws `OptionError`.
 */
export function openLog(logger: Logger | undefined, common: LogFields = {}): Log {
  const warn = (text: string): void =>
    withoutContext(() =>
      globalThis.process?.emitWarning
        ? globalThis.process.emitWarning(printable(text, "message"), "CoterieWarning")
        : console.warn(text),
    );
  if (logger === undefined)
    return { write: (level, text) => void (level !== "info" && warn(text)), close() {} };
  if (!levels.every((level) => typeof logger?.[level] === "function"))
    throw new OptionError("logger must have the methods info, warn and error, as a logger of pino has.");
  const send = (level: LogLevel, text: string, fields: LogFields): void => {
    const onFailure = (error: unknown): void =>
      warn(`The option logger has failed with "${errorText(error)}" for this message: ${text}`);
    try {
      void withoutContext(() => Promise.resolve(logger[level](fields, text)).catch(onFailure));
    } catch (error) {
      onFailure(error);
    }
  };
  return {
    write: (level, text, fields) => send(level, text, { ...common, ...fields }),
    close: divertWarnings((text, warning) => send("warn", text, { warning })),
  };
}

/** The fields for a message about an error. */
export function fieldsOfError(error: unknown): LogFields {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return { code: typeof code === "string" ? code : undefined, stack: errorText(error, "stack") };
}
