import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { MessageChannel, Worker } from "node:worker_threads";
import { ForeignFolderError } from "@coterie/host";
import { awaitsUpgrade } from "@coterie/host/internal";
import { errorText, guarded, NewerDataError, openLog, StoppedError, withoutContext } from "@coterie/node-kit";
import { protocolVersion, receivedError } from "@coterie/service-kit/internal/remote";
import { FolderInUseError, lockFolder } from "@coterie/storage";
import { AddressInUseError, InsecureAddressError } from "@coterie/transport";
import { clusterErrors } from "../client/node-view.ts";
import { type ClusterOptions, logOf } from "../cluster-options.ts";
import { ClusterBackupError, ClusterOptionError } from "../errors.ts";
import type { OwnNode } from "../local/own-node.ts";
import type { NodeMode } from "../node/open-node.ts";
import { answerCredentials, withoutProviders } from "./credentials.ts";
import type { FromThread, ThreadData, ToThread } from "./messages.ts";
import { portCarrier } from "./port-carrier.ts";

const entryName = "@coterie/cluster/thread";
const errors = {
  ...clusterErrors,
  AddressInUseError,
  FolderInUseError,
  ForeignFolderError,
  InsecureAddressError,
  NewerDataError,
};

/** The options for the node's thread. Throws `ClusterOptionError` if one of them is a function. */
export function threadOptions({
  log: _,
  signal: __,
  tasks: ___,
  thread: ____,
  logger: _____,
  middleware: ______,
  ...options
}: ClusterOptions): ClusterOptions {
  const check = (value: unknown, path: readonly string[]): void => {
    if (typeof value === "function")
      throw new ClusterOptionError(
        `The option ${path.join(".")} is a function, which cannot be passed to the node's thread. Remove either that option or thread.`,
      );
    if (typeof value === "object" && value !== null && path.length < 8)
      for (const [name, inner] of Object.entries(value)) check(inner, [...path, name]);
  };
  const plain = withoutProviders(options);
  check(plain, []);
  return plain;
}

/** Looks the entry up at run time, so that a bundler leaves it alone in programs without a thread. */
async function entryOf({ thread }: ClusterOptions): Promise<string> {
  if (thread instanceof URL || (typeof thread === "string" && thread.startsWith("file:")))
    return String(thread);
  if (typeof thread === "string") return pathToFileURL(resolve(thread)).href;
  const { createRequire } = await import("node:module");
  const lookUp: (from: string) => NodeJS.Require = createRequire;
  for (const from of [() => import.meta.url, () => join(process.cwd(), "index.js")])
    try {
      return pathToFileURL(lookUp(from()).resolve(entryName)).href;
    } catch {
      // A bundle may have no URL, or no packages next to it.
    }
  throw new ClusterOptionError(
    `thread: true needs the file ${entryName}, which is not installed next to this program. If you bundle the program, either mark @coterie/cluster as external, or bundle that file too and pass its path: thread: "dist/coterie-thread.js".`,
  );
}

/** Starts a node in a worker thread. Throws like `openCluster`. */
export async function startThread(
  options: ClusterOptions,
  directory: string,
  mode: NodeMode,
): Promise<OwnNode> {
  const { signal, logger } = options;
  const workerData: ThreadData = {
    nodeOptions: threadOptions(options),
    client: mode.client,
    hasLogger: !!logger,
    protocolVersion,
  };
  const entry = await entryOf(options);
  // A thread takes much longer to start than this takes to fail. Only its own error names an upgrade.
  if (!options.inMemory && existsSync(join(directory, "host")) && !(await awaitsUpgrade(directory)))
    await (await lockFolder(directory))[Symbol.asyncDispose]();
  signal?.throwIfAborted();
  // A worker with a file would refuse some flags of this process, such as --input-type.
  const code = `import(${JSON.stringify(entry)})`;
  // With `eval`, a thread skips `--import`. Only the application's own entry may need its loader.
  const isOurs = options.thread === true;
  const program = isOurs ? code : new URL(`data:text/javascript,${encodeURIComponent(code)}`);
  const worker = withoutContext(() => new Worker(program, { eval: isOurs, workerData, name: "coterie" }));
  const send = (message: ToThread): void =>
    worker.postMessage(message, "port" in message ? [message.port] : []);
  const failure = new AbortController();
  const started = Promise.withResolvers<Pick<OwnNode, "endpoint"> | undefined>();
  const exited = new Promise((resolve) => worker.once("exit", resolve));
  const log = openLog(logger);
  void exited.then(log.close);
  let isClosing = false;
  const close = async ({ timeoutMs }: { readonly timeoutMs?: number | undefined } = {}): Promise<void> => {
    isClosing = true;
    worker.ref();
    send({ type: "close", timeoutMs });
    await exited;
  };
  worker.on("message", (message: FromThread) => {
    if (message.type === "started") started.resolve(message);
    else if (message.type === "credentials") void answerCredentials(options, message);
    else if (message.type === "log") guarded("The option log", () => logOf(options)(message.line));
    else if (message.type === "logger") log.write(message.level, message.text, message.fields);
    else if (message.type === "warning") process.emitWarning(message.message, message.name);
    // Node and preloaded modules may send messages of their own.
    else if (message.type === "failed") failure.abort(receivedError(message.error, errors));
  });
  worker.on("error", (cause) =>
    failure.abort(new StoppedError(`The node's thread has failed: ${errorText(cause)}`, { cause })),
  );
  worker.once("exit", () => {
    if (!isClosing)
      failure.abort(
        new StoppedError(`The node's thread has ended. Its entry ${entry} must import ${entryName}.`),
      );
    started.resolve(undefined);
  });
  if (!mode.keepAlive) worker.unref();
  const giveUp = (): void => void close();
  signal?.addEventListener("abort", giveUp);
  const running = await started.promise;
  signal?.removeEventListener("abort", giveUp);
  if (!running || isClosing) {
    await exited;
    throw signal?.aborted ? signal.reason : failure.signal.reason;
  }
  return {
    failed: failure.signal,
    endpoint: running.endpoint,
    connect() {
      const { port1, port2 } = new MessageChannel();
      send({ type: "connect", port: port2 });
      return portCarrier(port1);
    },
    async close(wait) {
      const hadFailed = failure.signal.aborted;
      await close(wait);
      if (!hadFailed && failure.signal.reason instanceof ClusterBackupError) throw failure.signal.reason;
    },
  };
}
