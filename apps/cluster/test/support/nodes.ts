import { type Logger, pino } from "pino";
import type { NodeSettings } from "../../src/node/settings.ts";

/** A logger that prints nothing. */
export const quiet: Logger = pino({ level: "silent" });

export const urlOf = ({ http }: Pick<NodeSettings, "http">): string => `http://${http.host}:${http.port}`;
