import type { IncomingMessage } from "node:http";
import { warnOfUnknown } from "@coterie/host";
import type { Access } from "./access.ts";
import type { ActionRecord } from "./action-log.ts";
import { ConsoleOptionError } from "./errors.ts";
import type { Panel } from "./panel.ts";

export interface ConsoleOptions {
  /** The title of the pages. Default: `Coterie`. */
  readonly title?: string;
  /** Lists of your own, after those of the cluster. */
  readonly panels?: readonly Panel[];
  /**
   * Decides what the sender of a request may do. It gets the request as your server has it. Default: everything for requests
   * that come directly from this machine, and nothing for others.
   */
  readonly authorize?: (request: IncomingMessage | Request) => Access | Promise<Access>;
  /** Called when an action has ended, for an audit log that outlasts the process. */
  readonly onAction?: (record: ActionRecord) => unknown;
}

/** Throws `ConsoleOptionError`. */
export function checkOptions(options: ConsoleOptions): void {
  if (typeof options !== "object" || options === null)
    throw new ConsoleOptionError("createConsole takes a cluster and options, or only options with panels.");
  warnOfUnknown("createConsole", options, ["title", "panels", "authorize", "onAction"]);
  for (const name of ["authorize", "onAction"] as const)
    if (!["undefined", "function"].includes(typeof options[name]))
      throw new ConsoleOptionError(`${name} must be a function.`);
  const { panels = [] } = options;
  const isPanel = (panel: Panel | undefined): boolean =>
    typeof panel?.title === "string" && Array.isArray(panel.columns) && typeof panel.rows === "function";
  if (!(Array.isArray(panels) && panels.every(isPanel)))
    throw new ConsoleOptionError("panels must be a list of panels, each with a title, columns and rows.");
}
