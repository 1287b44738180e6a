// All that `@coterie/client` exports. Its build fails if this file reaches the code of a node.

import type { Coordination } from "@coterie/coordination";
import { checkNode, type Host, openLog } from "@coterie/node-kit";
import { checkMiddleware } from "@coterie/node-kit/internal";
import type { Definitions, Objects } from "@coterie/objects";
import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import type { Store } from "@coterie/store";
import type { TasksHandle } from "@coterie/tasks";
import type { ClusterObjectsOptions } from "../cluster.ts";
import { ClusterOptionError } from "../errors.ts";
import { checkServicesOptions, type ServicesOptions } from "../services/options.ts";
import type { Tokens } from "../tokens/tokens.ts";
import { type ClientOptions, connectTo, urlsOf } from "./connect.ts";

export * from "../service-exports.ts";
export type { CreatedToken, TokenInfo, TokenOptions, Tokens } from "../tokens/tokens.ts";
export { type ClientOptions, ClusterOptionError, connect as openCluster };

/** Options of `connect`. `signal` and `timeoutMs` (default: 30,000) limit the wait for the first connection. */
export interface ConnectOptions extends ClientOptions, Omit<ServicesOptions, "documents">, Wait {}

/** The services of a client, by the names of their methods. */
export interface ClientServices {
  readonly coordination: Coordination;
  readonly store: Store;
  readonly queues: Queues;
  readonly tasks: TasksHandle;
}

/**
 * The services of a cluster, without the members that need a node. A node's handle has these members too. A release may add
 * members. For a fake, name the members that you use: `Pick<Client, "tasks">`.
 */
export interface Client extends AsyncDisposable {
  /** `host.id` names this process. `host.failed` is aborted when the client has stopped for good. */
  readonly host: Host;
  /** Creates, lists and revokes tokens, if this client's token has the scope `cluster`. */
  readonly tokens: Tokens;
  /** Locks, leader election, small files. */
  coordination(wait?: Wait): Promise<Coordination>;
  /** The replicated key-value store. */
  store(wait?: Wait): Promise<Store>;
  queues(wait?: Wait): Promise<Queues>;
  /** Background jobs and schedules. */
  tasks(wait?: Wait): Promise<TasksHandle>;
  /** Durable objects and workflows. Pass all definitions in one call. */
  objects<Types extends Definitions>(
    definitions: Types,
    options?: ClusterObjectsOptions,
  ): Promise<Objects<Types>>;
  /** Opens several services at once: `const { store, tasks } = await client.services(["store", "tasks"])`. */
  services<Name extends keyof ClientServices>(
    names: readonly Name[],
    wait?: Wait,
  ): Promise<Pick<ClientServices, Name>>;
  /** Resolves once this process has reached a majority of the cluster. Throws `TimeoutError` and `StoppedError`. */
  ready(wait?: Wait): Promise<void>;
  metrics(): Readonly<Record<string, number>>;
  /** Lets running jobs end, releases locks and disconnects, within about `timeoutMs` (default: 8,000). */
  close(wait?: Wait): Promise<void>;
}

const optionNames: Readonly<Record<keyof ConnectOptions, true>> = {
  url: true,
  token: true,
  logger: true,
  middleware: true,
  coordination: true,
  store: true,
  queues: true,
  tasks: true,
  signal: true,
  timeoutMs: true,
};

/**
 * Connects to a cluster as a client. It never starts a node. Throws `ClusterOptionError` without a URL, `AccessDeniedError`,
 * `TimeoutError`, or the signal's reason. If it throws, nothing stays open.
 */
export async function connect(options: ConnectOptions = {}): Promise<Client> {
  checkNode();
  // A URL in place of the options would be ignored, and COTERIE_URL may name another cluster.
  if (typeof options !== "object" || options === null || options instanceof URL || Array.isArray(options))
    throw new ClusterOptionError(
      'connect takes an object of options: connect({ url: "http://coterie:7200" }).',
    );
  // A test that asks for a node in memory must not reach the cluster of its environment.
  if ((options as { readonly inMemory?: boolean }).inMemory && options.url === undefined)
    throw new ClusterOptionError(
      "A client cannot run a node in memory. Use openCluster of @coterie/cluster.",
    );
  const log = openLog(options.logger);
  try {
    return await connectWith(options);
  } finally {
    log.close();
  }
}

function connectWith(options: ConnectOptions): Promise<Client> {
  refuseUnknown("connect", options, optionNames, ClusterOptionError);
  checkServicesOptions(options);
  checkMiddleware(options.middleware);
  const urls = urlsOf(options);
  if (urls.length === 0)
    throw new ClusterOptionError(
      "A client needs the address of a cluster. Set COTERIE_URL or the option url, such as http://127.0.0.1:7200 for `coterie-server serve`. To run a node in this process, use openCluster of @coterie/cluster.",
    );
  return connectTo(urls, options);
}
