import type { MessagePort } from "node:worker_threads";
import type { Logger, LogLevel } from "@coterie/node-kit";
import { sentError } from "@coterie/service-kit/internal/remote";
import { ClusterOptionError } from "../errors.ts";
import type { Endpoint } from "../local/local-socket.ts";
import { after } from "../local/timers.ts";
import { openNode } from "../node/open-node.ts";
import { withProviders } from "./credentials.ts";
import type { FromThread, ThreadData, ToThread } from "./messages.ts";
import { portCarrier } from "./port-carrier.ts";

/** Runs a node in this worker thread, and ends the thread when the node has closed. */
export async function runNode(
  parent: MessagePort,
  { nodeOptions, client, hasLogger, protocolVersion }: ThreadData,
): Promise<void> {
  const send = (message: FromThread): void => parent.postMessage(message);
  const fail = (error: unknown): void => send({ type: "failed", error: sentError(error) });
  if (protocolVersion === undefined)
    return fail(
      new ClusterOptionError(
        `The program runs Coterie 1.x, but the file of its option thread runs a later release. Build both again. See "From 1.x" in the manual's page on upgrades.`,
      ),
    );
  process.removeAllListeners("warning");
  process.on("warning", ({ name, message }) => send({ type: "warning", name, message }));
  const stop = new AbortController();
  const closing = Promise.withResolvers<number | undefined>();
  let endpoint: Endpoint | undefined;
  const onListening = (own: Endpoint | undefined): void => {
    endpoint = own;
  };
  const log = (line: string): void => send({ type: "log", line });
  const at =
    (level: LogLevel): Logger[LogLevel] =>
    (fields, text) =>
      send({ type: "logger", level, fields, text });
  const logger = hasLogger ? { info: at("info"), warn: at("warn"), error: at("error") } : undefined;
  const opening = openNode(
    { ...withProviders(nodeOptions, parent), log, logger, signal: stop.signal },
    { keepAlive: true, isInThread: true, client, onListening },
  );
  parent.on("message", (message: ToThread) => {
    if (message.type === "connect")
      return void opening.then((node) => node.gateway.acceptLocal(portCarrier(message.port)));
    closing.resolve(message.timeoutMs);
    stop.abort();
  });
  try {
    const node = await opening;
    node.host.failed.addEventListener("abort", () => fail(node.host.failed.reason));
    send({ type: "started", endpoint });
    await node.close({ timeoutMs: await closing.promise });
  } catch (error) {
    fail(error);
  }
  // After the last warnings. In a worker thread, this ends only the thread.
  after(0, () => process.exit());
}
