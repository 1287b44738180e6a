// biome-ignore lint/suspicious/noTsIgnore: whether the import fails depends on what the user has installed
/** @ts-ignore The cluster is an optional peer. Only this form of comment is kept in the declaration file. */
import type { ClusterHandle } from "@coterie/cluster";
import { systemClock } from "@coterie/node-kit";
import { withApi } from "./api/with-api.ts";
import { Pages, type Subject } from "./console.ts";
import type { ConsoleCluster } from "./console-cluster.ts";
import { ConsoleOptionError } from "./errors.ts";
import { type FastifyScope, fastifyPlugin } from "./http/fastify.ts";
import { type Handler, serve } from "./http/serve.ts";
import { type ConsoleOptions, checkOptions } from "./options.ts";
import { clusterSubject } from "./panels/cluster.ts";

export type { Access } from "./access.ts";
export type { ActionRecord } from "./actions/action-log.ts";
export type { ConsoleCluster } from "./console-cluster.ts";
export type * from "./detail.ts";
export { ConsoleOptionError } from "./errors.ts";
export type { ConsoleOptions } from "./options.ts";
export type * from "./panel.ts";

/** A handler of requests for node:http and Express, which works below any path. */
export interface Console extends Handler {
  /** The same as a plugin for Fastify: `app.register(panel.fastify, { prefix: "/coterie" })`. */
  readonly fastify: (scope: FastifyScope) => Promise<void>;
}

/** Creates web pages that show only `panels`. This needs no @coterie/cluster. Throws `ConsoleOptionError`. */
export function createConsole(options: ConsoleOptions): Console;
/** Creates web pages that show a cluster, and let authorized users act on it. Throws `ConsoleOptionError`. */
export function createConsole(
  // With `ClusterHandle` in the union, an object literal may also have the members that the console does not use.
  cluster: ConsoleCluster | ClusterHandle,
  options: ConsoleOptions,
): Console;
export function createConsole(
  clusterOrOptions: ConsoleCluster | ConsoleOptions,
  clusterOptions: Partial<ConsoleOptions> = {},
): Console {
  if (clusterOrOptions instanceof Promise)
    throw new ConsoleOptionError("createConsole needs a cluster: await openCluster().");
  const cluster =
    typeof (clusterOrOptions as Partial<ConsoleCluster> | null)?.status === "function"
      ? (clusterOrOptions as ConsoleCluster)
      : undefined;
  if (!cluster && Object.keys(clusterOptions ?? {}).length > 0)
    throw new ConsoleOptionError("createConsole takes a cluster and options, or only options with panels.");
  const options = (cluster ? clusterOptions : clusterOrOptions) as ConsoleOptions;
  checkOptions(options);
  const subject: Subject = cluster
    ? clusterSubject(cluster)
    : {
        clock: systemClock(),
        panels: [],
        summary: () => "As far as this process can tell.",
        decisions: () => [],
      };
  const pages = serve(new Pages(subject, options), options.authorize);
  const handler = cluster ? withApi(pages, cluster, options.authorize) : pages;
  return Object.assign(handler, { fastify: fastifyPlugin(handler) });
}
