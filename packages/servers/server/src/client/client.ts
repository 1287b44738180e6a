import { RequestRefusedError } from "../errors.ts";
import { explainWaiting } from "./gateway.ts";
import { answerOf, foreignResponse } from "./http.ts";
import { type ClientOptions, Requester } from "./requester.ts";

export interface Value {
  readonly value: Uint8Array;
  readonly revision: number;
}

/** A revision, `*` (the key must exist), or no condition. */
export type IfMatch = number | "*" | undefined;

/** One node of the cluster, as the leader sees it. */
export interface MemberView {
  readonly id: string;
  /** A `learner` has the data but no vote; a `witness` has a vote but no data. */
  readonly role: "leader" | "voter" | "learner" | "witness";
  /** The address at which the other nodes reach this node, if known. */
  readonly address: string;
  /** The node's health according to gossip: `alive`, `suspect`, `failed` or `left`. Undefined without gossip. */
  readonly state: string | undefined;
  /** The number of log entries that the node has not acknowledged; undefined if no leader responded. */
  readonly behind: number | undefined;
}

/** The routes for keys, members and backups. */
export class StoreClient {
  readonly #requester: Requester;

  /** `nodes` are base URLs, for instance `http://127.0.0.1:7101`, in the order in which they are tried. */
  constructor(nodes: readonly string[], options: ClientOptions = {}) {
    this.#requester = new Requester(nodes, options);
  }

  /** Resolves with the new revision. Like all calls, throws `RequestRefusedError` and `ClusterUnreachableError`. */
  async put(key: string, value: Uint8Array | string, ifMatch?: IfMatch): Promise<number> {
    const response = await this.#requester.call(keyPath(key), {
      method: "PUT",
      body: value as Uint8Array<ArrayBuffer>,
      ...conditional(ifMatch),
    });
    return (await answerOf<{ revision: number }>(response, "revision")).revision;
  }

  /** Resolves with undefined when the key does not exist. */
  async get(key: string, consistency: "linearizable" | "stale" = "linearizable"): Promise<Value | undefined> {
    try {
      const response = await this.#requester.call(`${keyPath(key)}?consistency=${consistency}`, {});
      const value = new Uint8Array(await response.arrayBuffer());
      // A proxy that compresses responses makes the tag weak.
      const [, revision] = /^(?:W\/)?"(\d+)"$/.exec(response.headers.get("etag") ?? "") ?? [];
      if (revision === undefined) throw foreignResponse(response);
      return { value, revision: Number(revision) };
    } catch (error) {
      if (error instanceof RequestRefusedError && error.reason === "KEY_NOT_FOUND") return undefined;
      throw error;
    }
  }

  /** Resolves with false when the key did not exist. */
  async remove(key: string, ifMatch?: IfMatch): Promise<boolean> {
    try {
      const response = await this.#requester.call(keyPath(key), {
        method: "DELETE",
        ...conditional(ifMatch),
      });
      if (response.status !== 204) throw foreignResponse(response);
      return true;
    } catch (error) {
      if (error instanceof RequestRefusedError && error.reason === "KEY_NOT_FOUND") return false;
      throw error;
    }
  }

  async members(): Promise<readonly MemberView[]> {
    return membersIn(await this.#requester.call("/members", {}));
  }

  /** Adds a node, and removes the node `replaces`. A repeated call has no effect. */
  async addMember(
    id: string,
    { force, ...query }: { address?: string; replaces?: string; force?: boolean } = {},
  ): Promise<readonly MemberView[]> {
    const asked = new URLSearchParams({ ...query, ...(force && { force: "true" }) });
    const path = `/members/${encodeURIComponent(id)}?${asked}`;
    return membersIn(await this.#requester.call(path, { method: "PUT" }, true));
  }

  async removeMember(id: string, force = false): Promise<readonly MemberView[]> {
    const path = `/members/${encodeURIComponent(id)}${force ? "?force=true" : ""}`;
    return membersIn(await this.#requester.call(path, { method: "DELETE" }));
  }

  /** Streams a backup. */
  async backup(): Promise<AsyncIterable<Uint8Array>> {
    const response = await this.#requester.call("/backup", {}, true, "stream");
    if (response.headers.get("content-type") === "application/octet-stream") return response.body!;
    await response.body?.cancel();
    throw foreignResponse(response);
  }

  /** Sends a part of a backup. A repeated part has no effect. */
  async restore(part: Uint8Array): Promise<void> {
    await this.ask<{ keys: number }>(
      "/restore",
      { method: "PUT", body: part as Uint8Array<ArrayBuffer> },
      true,
      "keys",
    );
  }

  /** Calls any route. `repeatable`: whether to retry when the outcome is unknown. `field`: one that the answer must have. */
  async ask<Answer>(
    path: string,
    init: RequestInit = {},
    repeatable?: boolean,
    field?: keyof Answer,
  ): Promise<Answer> {
    const response = await this.#requester.call(path, init, repeatable);
    if (field !== undefined) return answerOf(response, field);
    return (response.status === 204 ? undefined : await response.json()) as Answer;
  }
}

async function membersIn(response: Response): Promise<readonly MemberView[]> {
  const { members } = await answerOf<{ members: readonly MemberView[] }>(response, "members");
  if (!Array.isArray(members) || members.some((member) => member?.address === undefined))
    throw foreignResponse(response);
  return members;
}

function keyPath(key: string): string {
  // `fetch` resolves `.` and `..` as relative paths, even if they are escaped.
  if (key === "." || key === "..")
    throw new RequestRefusedError(
      400,
      "KEY_DOTS",
      `${key} cannot be a key: HTTP clients resolve it as a relative path.`,
    );
  return `/kv/${encodeURIComponent(key)}`;
}

function conditional(ifMatch: IfMatch): RequestInit {
  if (ifMatch === undefined) return {};
  return { headers: { "if-match": ifMatch === "*" ? "*" : `"${ifMatch}"` } };
}

/** A client that prints why a command is waiting. */
export function clientOf(nodes: readonly string[], options: ClientOptions): StoreClient {
  return new StoreClient(nodes, { ...explainWaiting(nodes), ...options });
}
