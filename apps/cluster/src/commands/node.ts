import { resolve } from "node:path";
import { dataFolderOf } from "@coterie/host";
import { aborted, explainError } from "@coterie/server/internal";
import { type Logger, pino } from "pino";
import { NodeStartError } from "../errors.ts";
import type { NodeExtension } from "../node/extension.ts";
import { startNode } from "../node/node.ts";
import { type NodeFlags, parseSettings } from "../node/settings.ts";

/** Aborts when the supervisor that started this process has ended; never without a supervisor. */
function supervisorEnded(): AbortSignal {
  const controller = new AbortController();
  if (process.send) process.once("disconnect", () => controller.abort());
  return controller.signal;
}

/** Writes the packages' process warnings, such as a slow disk or a refused peer, to the log. */
function logWarnings(logger: Logger): void {
  process.removeAllListeners("warning");
  process.on("warning", ({ name, message }) => logger.warn({ warning: name }, message));
}

/**
 * Runs one node until `signal` is aborted. The log goes to standard output, one JSON object per line. Throws `NodeStartError`,
 * or the failure that stopped the node later.
 */
export async function node(
  flags: NodeFlags,
  signal: AbortSignal,
  extension: NodeExtension,
  checkVariables: () => void,
): Promise<void> {
  const logger = pino({ base: { node: flags.id } });
  logWarnings(logger);
  const running = await Promise.resolve(flags)
    .then((given) => {
      // Only now, so that its warnings go to the log.
      checkVariables();
      const settings = parseSettings(given);
      const { path: directory, isNew } = dataFolderOf(settings.directory, (text) => logger.warn(text));
      if (isNew) logger.info({ directory: resolve(directory) }, "starting with a new data folder");
      return startNode({ ...settings, directory }, logger, extension, signal);
    })
    .catch((error: Error) => {
      const reason = explainError(error);
      logger.fatal(`did not start: ${reason}`);
      throw new NodeStartError(`${flags.id} did not start: ${reason}`, { cause: error });
    });
  const { failed } = running.host;
  process.send?.("listening");
  await aborted(AbortSignal.any([signal, failed, supervisorEnded()]));
  logger.info("stopping");
  await running[Symbol.asyncDispose]();
  if (process.connected) process.disconnect?.();
  if (!failed.aborted) return;
  logger.fatal({ err: failed.reason }, "failed");
  throw failed.reason;
}
