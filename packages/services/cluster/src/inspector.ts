import type { Views } from "@coterie/objects/internal/remote";
import type { NodeId, Wait } from "@coterie/ports";
import type { ListedProblem } from "@coterie/service-kit/internal/node";
import type { Link } from "@coterie/service-kit/internal/remote";

/** One connection of a client. */
export interface ClientView {
  /** The same on all nodes. */
  readonly id: string;
  readonly node: NodeId;
  /** The name of its token; `local` for a process that shares the node's folder. */
  readonly token: string;
  /** Empty for a local client. Behind a proxy, this is the proxy's address. */
  readonly address: string;
  readonly connectedAt: number;
}

export interface ClientsQuery {
  /** A part of the id, the node or the address. */
  readonly search: string;
  readonly after: string;
  readonly limit: number;
}

export interface ClientsView {
  readonly clients: readonly ClientView[];
  readonly next: string | undefined;
  /** The number of all connections, by the name of their token. */
  readonly byToken: readonly (readonly [token: string, count: number])[];
  /** The nodes that are up, but have not answered. Their clients are missing. */
  readonly silent: readonly NodeId[];
}

/**
 * What the console shows of workflows, objects and clients. A node answers from its own copy of the data, without definitions, and
 * never opens the store. Only `act` wakes or changes anything. The results are made for display, and a release may change them.
 */
export interface Inspector {
  /** The keys of the store that belong to the cluster. A text that ends with a slash stands for all keys that begin with it. */
  internalKeys(wait?: Wait): Promise<readonly string[]>;
  /** The types of objects, including workflows. */
  types(wait?: Wait): Promise<readonly Views.TypeView[]>;
  /** Like `types`, with what needs attention. */
  health(wait?: Wait): Promise<readonly Views.TypeHealth[]>;
  runs(query: Views.RunsQuery, wait?: Wait): Promise<Views.RunsView>;
  /** Groups the failed and blocked runs by their errors. */
  errors(query: Views.RunsQuery, wait?: Wait): Promise<Views.ErrorsView>;
  run(query: Views.DetailQuery, wait?: Wait): Promise<Views.RunView | undefined>;
  objects(query: Views.ObjectsQuery, wait?: Wait): Promise<Views.ObjectsView>;
  object(query: Views.DetailQuery, wait?: Wait): Promise<Views.ObjectView | undefined>;
  act(order: Views.RunOrder, wait?: Wait): Promise<Views.RunOutcome>;
  /** Everything that needs attention, as the node sees it. */
  problems?(wait?: Wait): Promise<readonly ListedProblem[]>;
  /** Asks all nodes for their clients. */
  clients(query: ClientsQuery, wait?: Wait): Promise<ClientsView>;
}

export function remoteInspector(link: Link): Inspector {
  const ask =
    (method: keyof Inspector) =>
    <Result>(query: object | null, { signal, timeoutMs }: Wait = {}): Promise<Result> =>
      link.call(`inspector.${method}`, query, { signal, timeoutMs, isChange: method === "act" });
  return {
    internalKeys: (wait) => ask("internalKeys")(null, wait),
    types: (wait) => ask("types")(null, wait),
    health: (wait) => ask("health")(null, wait),
    problems: (wait) => ask("problems")(null, wait),
    runs: ask("runs"),
    errors: ask("errors"),
    run: ask("run"),
    objects: ask("objects"),
    object: ask("object"),
    act: ask("act"),
    clients: ask("clients"),
  };
}
