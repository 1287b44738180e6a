import type { IncomingMessage } from "node:http";
import { refuseUnknown } from "@coterie/options";
import type { Access } from "./access.ts";
import type { ActionRecord } from "./actions/action-log.ts";
import { ConsoleOptionError } from "./errors.ts";
import type { Panel } from "./panel.ts";

export interface ConsoleOptions {
  /** The title of the pages. Default: `Coterie`. */
  readonly title?: string;
  /** Custom panels, which are shown after the built-in ones. */
  readonly panels?: readonly Panel[];
  /** Receives your server's request object and returns the user's permissions. */
  readonly authorize: (request: IncomingMessage | Request) => Access | Promise<Access>;
  /** Called when an action finishes. Use it to keep a permanent audit log. */
  readonly onAction?: (record: ActionRecord) => unknown;
}

/** Throws `ConsoleOptionError`. */
export function checkOptions(options: ConsoleOptions): void {
  if (typeof options !== "object" || options === null)
    throw new ConsoleOptionError("createConsole takes a cluster and options, or only options with panels.");
  refuseUnknown("createConsole", options, ["title", "panels", "authorize", "onAction"], ConsoleOptionError);
  if (options.authorize === undefined)
    throw new ConsoleOptionError(
      'createConsole needs the option authorize, because the console shows all data. Pass a function that checks the login of a request, and returns "read", "write" or undefined.',
    );
  for (const name of ["authorize", "onAction"] as const)
    if (!["undefined", "function"].includes(typeof options[name]))
      throw new ConsoleOptionError(`${name} must be a function.`);
  const { panels = [] } = options;
  const isPanel = (panel: Panel | undefined): boolean =>
    typeof panel?.title === "string" && Array.isArray(panel.columns) && typeof panel.rows === "function";
  if (!(Array.isArray(panels) && panels.every(isPanel)))
    throw new ConsoleOptionError("panels must be a list of panels, each with a title, columns and rows.");
}
