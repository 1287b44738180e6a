/** What a server needs to show its node's own view without a majority. A server accepts any cluster of its major version, so only add to this. */
export interface OwnView<Cluster> {
  /** Until `openCluster` has resolved, use it only to read the node's state. */
  readonly cluster: Cluster;
  /** Like `tokens.check`. Without a majority, it uses the tokens that the node last knew, and `isConfirmed` is false. */
  checkReader(
    token: string | undefined,
  ): Promise<{ readonly name: string; readonly scopes: readonly string[]; readonly isConfirmed: boolean }>;
}

/** The key of an option of `openCluster`: a function that gets the `OwnView` before the node waits for a majority. */
export const onOwnView: unique symbol = Symbol.for("coterie.onOwnView");

/**
 * A server that owns a port on loopback sets this property of its requests. Programs on its machine then need no token, until the
 * cluster has one. An application's server must not set it, because a proxy makes any request look local.
 */
export const fromLoopbackPort: unique symbol = Symbol.for("coterie.fromLoopbackPort");

/** Whether a route of the gateway shows only the node's own state, and must therefore answer without a majority. */
export const isOwnViewRoute = (method: string | undefined, path: string): boolean =>
  method === "GET" && /^\/(status|members|health|problems)$/.test(path);
