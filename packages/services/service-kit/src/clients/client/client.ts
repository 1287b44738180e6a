import type { Change } from "@coterie/log-engine";
import { BusyError, closable, Deadline, StoppedError, TimeoutError } from "@coterie/node-kit";
import { OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { RefusedError } from "@coterie/state-machine";
import { InvalidInputError } from "../../blocks/jobs/input-schema.ts";
import { isDivergence } from "../../client-protocol/client/diverged-nodes.ts";
import { type CallOptions, Link } from "../../client-protocol/client/link.ts";
import { decode, encode } from "../../client-protocol/frames.ts";
import type { ClientServer, GroupTypes, Offer } from "../api.ts";
import { CallFailedError } from "../errors.ts";
import { knownErrors } from "../known-errors.ts";
import { type Requests, type Results, service, silenceMsMax } from "../protocol.ts";

export interface RemoteReadOptions extends Wait {
  /** The shard's number, from 0. By default, the node finds the shard of the query. */
  readonly shard?: number | undefined;
}

export interface RemoteProposeOptions extends Wait {
  /** An idempotency key of up to 512 characters. It belongs to the token's name. Default: none. */
  readonly key?: string | undefined;
}

export interface RemoteChangesOptions extends Wait {
  /** The shard's number, from 0. It is required if there are several shards. */
  readonly shard?: number | undefined;
  /** A position from this feed or from `readAt`. Default: before the first event. */
  readonly after?: string | undefined;
}

/** A group or its shards, as a client sees them. All calls can throw the errors of `Client.call`. */
export interface RemoteGroup<Types extends GroupTypes = GroupTypes> {
  /**
   * Applies a command at most once. After a lost connection, a command with a key continues on another node. One without a key
   * fails with `StoppedError` and `mayCommit: true`. Throws `RefusedError` and `KeyReusedError`.
   */
  propose(command: Types["command"], options?: RemoteProposeOptions): Promise<Types["result"]>;
  /** A linearizable read. */
  read(query: Types["query"], options?: RemoteReadOptions): Promise<Types["answer"]>;
  /** Like `read`. The answer reflects exactly the events up to `position` in the feed of `shard`. */
  readAt(
    query: Types["query"],
    options?: RemoteReadOptions,
  ): Promise<{ readonly answer: Types["answer"]; readonly position: string; readonly shard: number }>;
  /**
   * The events of one shard, in order and without gaps. By default, it waits through any outage. Throws `PositionLostError`, and
   * `TimeoutError` if the shard does not answer for `timeoutMs`.
   */
  changes(options?: RemoteChangesOptions): AsyncIterable<Change<Types["event"]>>;
  /** The number of shards. */
  shards(wait?: Wait): Promise<number>;
}

type OfferOf<Server extends ClientServer> = NonNullable<Server["types"]>;
type Named<Groups extends GroupTypes, Name> = Groups extends unknown
  ? Name extends Groups["name"]
    ? Groups
    : never
  : never;

/** A connection to one node at a time. It keeps the process running only while a call waits. */
export interface Client<Server extends ClientServer = ClientServer> extends AsyncDisposable {
  /** Sends nothing. */
  group<Name extends OfferOf<Server>["groups"]["name"]>(
    name: Name,
  ): RemoteGroup<Named<OfferOf<Server>["groups"], Name>>;
  /**
   * Calls a method. By default, a call may take 10 seconds. Throws `InvalidInputError`, `AccessDeniedError`, `UnsupportedError`,
   * `TimeoutError`, `BusyError`, `StoppedError`, `DivergedError`, `CallFailedError`, `OptionError`, the signal's reason, or a
   * group's error that the method has thrown. `mayCommit` is false only if the call has had no effect.
   */
  call<Name extends keyof OfferOf<Server>["methods"] & string>(
    method: Name,
    input: OfferOf<Server>["methods"][Name]["input"],
    wait?: Wait,
  ): Promise<OfferOf<Server>["methods"][Name]["result"]>;
  /** Open calls fail with `StoppedError`. */
  close(): Promise<void>;
}

const defaultMs = 10_000;
const waitNames = ["signal", "timeoutMs"];
// The protocol has its own, more specific classes for these.
const { TimeoutError: _timeout, BusyError: _busy, ...ownErrors } = knownErrors;
const errors = { ...ownErrors, CallFailedError };

export function clientOf<Server extends ClientServer>(link: Link): Client<Server> {
  const client: Omit<Client<ClientServer<Offer>>, "close"> = {
    group: (name) => groupOf(link, name) as never,
    call: (method, input, wait = {}) => callMethod(link, method, input, wait),
    [Symbol.asyncDispose]: async () => link[Symbol.dispose](),
  };
  return closable(client) as Client<Server>;
}

async function send<Kind extends keyof Requests>(
  link: Link,
  kind: Kind,
  request: Requests[Kind],
  options: CallOptions,
): Promise<Results[Kind]> {
  try {
    return decode(await link.call(`${service}.${kind}`, request, { ...options, errors })) as Results[Kind];
  } catch (error) {
    if (error === options.signal?.reason) throw error;
    // A node that is cut off from the others still answers pings.
    if (error instanceof TimeoutError) Link.reconnect(link);
    if (error instanceof InvalidInputError)
      Object.assign(error, { issues: error.issues.map((text) => JSON.parse(String(text))) });
    throw error;
  }
}

/** Only the nodes know whether a method is repeatable. So after a lost connection or a diverged node, the next node decides. */
async function callMethod(link: Link, method: string, input: unknown, wait: Wait): Promise<unknown> {
  refuseUnknown("call", wait, waitNames);
  const deadline = new Deadline(link.clock, wait, defaultMs);
  const first = { ...wait, isChange: true, isOnce: true };
  // The caller may change the input before the second attempt.
  const sent = decode(encode(input));
  try {
    return (await send(link, "call", { method, input: sent, isRepeat: false }, first))!.result;
  } catch (lost) {
    const hasLeft =
      lost instanceof StoppedError || (isDivergence(lost as Error) && !Link.isOnDivergedNode(link));
    if (!hasLeft || link.stopped.aborted || wait.signal?.aborted) throw lost;
    const again = { ...deadline.left, isChange: true };
    const outcome = await send(link, "call", { method, input: sent, isRepeat: true }, again).catch(
      (error: Error) => {
        throw error === wait.signal?.reason ? error : Object.assign(error, { mayCommit: true });
      },
    );
    if (outcome === null) throw lost;
    return outcome.result;
  }
}

function groupOf(link: Link, group: string): RemoteGroup {
  const read = async (call: string, query: unknown, options: RemoteReadOptions): Promise<Results["read"]> => {
    refuseUnknown(call, options, [...waitNames, "shard"]);
    const { shard, ...wait } = options;
    return send(link, "read", { group, query, shard }, wait);
  };
  return {
    async propose(command, options = {}) {
      refuseUnknown("propose", options, [...waitNames, "key"]);
      const { key, ...wait } = options;
      try {
        return await send(
          link,
          "propose",
          { group, command, key },
          { ...wait, isChange: true, isOnce: key === undefined },
        );
      } catch (error) {
        // A key has one outcome, so no earlier attempt has had an effect either.
        throw error instanceof RefusedError ? Object.assign(error, { mayCommit: false }) : error;
      }
    },
    read: async (query, options = {}) => (await read("read", query, options)).answer,
    readAt: (query, options = {}) => read("readAt", query, options),
    changes(options = {}) {
      refuseUnknown("changes", options, [...waitNames, "shard", "after"]);
      const { timeoutMs = 0 } = options;
      if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
        throw new OptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
      return changesOf(link, group, options);
    },
    async shards(wait = {}) {
      refuseUnknown("shards", wait, waitNames);
      return send(link, "shards", { group }, wait);
    },
  };
}

async function* changesOf(
  link: Link,
  group: string,
  options: RemoteChangesOptions,
): AsyncIterable<Change<unknown>> {
  const { shard, signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
  const silenceMs = Math.ceil(Math.min(timeoutMs / 2, silenceMsMax));
  for (let { after } = options; ;) {
    const deadline = new Deadline(link.clock, { signal, timeoutMs });
    for (const change of await poll(link, { group, shard, after, silenceMs }, deadline)) {
      signal?.throwIfAborted();
      after = change.position;
      yield change;
    }
  }
}

async function poll(
  link: Link,
  request: Requests["changes"],
  deadline: Deadline,
): Promise<Results["changes"]> {
  // The process must also keep running during the pauses.
  const release = link.hold();
  try {
    for (let reason: string | undefined; ;) {
      try {
        return await send(link, "changes", request, { ...deadline.left, isPoll: true });
      } catch (error) {
        deadline.left.signal?.throwIfAborted();
        if (!(error instanceof TimeoutError || error instanceof BusyError)) throw error;
        // The last poll was cut short, so an earlier one knows more.
        if (reason === undefined || link.clock.now() < deadline.at) reason = error.message;
        await deadline.pause(reason);
      }
    }
  } finally {
    release();
  }
}
