import type { ClusterHandle, ClusterServices } from "@coterie/cluster";

export type Role = "node" | "client";

/** A new cluster of one node. `cluster` and the services belong to the node or to its client. */
export interface Context extends Omit<ClusterServices, "documents"> {
  readonly cluster: ClusterHandle;
  /** Connects another client. */
  connect(token: string): Promise<ClusterHandle>;
  /** Connects another client, which has only these scopes. */
  allowed(...scopes: string[]): Promise<ClusterHandle>;
  /** Calls a route below `/coterie/v1`, by default with all rights. */
  http(method: string, path: string, body?: string, headers?: Record<string, string>): Promise<Response>;
}

/** The last release's result, with the sentence of that release's manual that it contradicts, or the harm that it did. */
export type Change =
  | { readonly was: unknown; readonly contradicts: string; readonly harm?: never }
  | { readonly was: unknown; readonly harm: string; readonly contradicts?: never };

export interface Behavior {
  /** The result that the manual promises. */
  readonly promised: unknown;
  /** Required if the last release has another result, and refused otherwise. */
  readonly change?: Change;
  run(context: Context): Promise<unknown>;
}

export type Behaviors = Readonly<Record<string, Behavior>>;

/** Resolves with the code of the call's error, or with "ok". */
export const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => "ok",
    (error: Error & { code?: string }) => error.code ?? error.name,
  );

export function fail(): never {
  throw new Error("This attempt fails on purpose.");
}
