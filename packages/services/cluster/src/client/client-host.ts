import {
  fieldsOfError,
  type Host,
  type Logger,
  MetricsRegistry,
  openLog,
  withoutContext,
} from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { Link } from "@coterie/service-kit/internal/remote";
import { systemLink } from "@coterie/service-kit/internal/sockets";
import { ClusterOptionError } from "../errors.ts";
import type { LocalNode } from "./node-view.ts";

const urlAdvice =
  "This process is a client, because url (COTERIE_URL) is set. Move this code to a process that runs a node.";

/** The error for a part of the API that needs a node in this thread. */
export function onlyOnNodes(what: string, local: LocalNode | undefined): Error {
  const instead = what === "membership" ? " In any process, status().members lists the nodes." : "";
  return new ClusterOptionError(
    `${what} is only available on a node. ${local?.advice ?? urlAdvice}${instead}`,
  );
}

/** A client reports a timeout with the code that its node would use. */
export const createLink: typeof systemLink = (dial, options) =>
  systemLink(dial, { timeoutCode: "RAFT_TIMEOUT", ...options });

export const warn = (text: string): void => withoutContext(() => emitWarning(text));

/** The host of a client's services. It has no disk and no transport, and fails when the link stops by itself. */
export function clientHost(link: Link, local?: LocalNode, logger?: Logger): Host {
  const log = openLog(logger, { client: link.id });
  const metrics = new MetricsRegistry();
  const failure = new AbortController();
  const fail = (error: Error): void => {
    if (failure.signal.aborted) return;
    // A process that only waits for jobs makes no call that could report the failure.
    const text = `The client has stopped. Remove the cause, then start it again: ${error?.message}`;
    log.write("error", text, fieldsOfError(error));
    withoutContext(() => failure.abort(error));
    link.stop(error);
  };
  // Programs exit with an error when `failed` is aborted, so closing is no failure.
  link.stopped.addEventListener("abort", () => link.isClosed || fail(link.stopped.reason));
  link.stopped.addEventListener("abort", log.close);
  if (link.stopped.aborted) log.close();
  // Without a logger, the end of a problem appears where its warning did.
  link.report = (level, text) => log.write(logger ? level : "warn", text);
  metrics.add("client", () => link.metrics());
  return {
    id: link.id,
    epoch: 1,
    clock: link.clock,
    random: link.random.fork("host"),
    get transport(): never {
      throw onlyOnNodes("host.transport", local);
    },
    get disk(): never {
      throw onlyOnNodes("host.disk", local);
    },
    failed: failure.signal,
    fail,
    warn: (text, fields) => log.write("warn", text, fields),
    reach() {},
    founderMarks: () => link.marks,
    metrics: () => metrics.read(),
    measure: (name, source, description) => metrics.add(name, source, description),
    measured: () => metrics.parts(),
    [Symbol.asyncDispose]: async () => link[Symbol.dispose](),
  };
}
