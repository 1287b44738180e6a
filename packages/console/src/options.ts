import type { IncomingMessage } from "node:http";
import type { Access } from "./access.ts";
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
}
