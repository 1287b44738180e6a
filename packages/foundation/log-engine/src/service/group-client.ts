import { OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { PositionLostError, type Staged, values } from "@coterie/state-machine";
import {
  checkKey,
  type EventPage,
  type EventPosition,
  errorOf,
  fingerprintOf,
  type PositionedAnswer,
  type ServiceCommand,
  type ShardAccess,
  shardsKey,
} from "@coterie/state-machine/internal";
import { BusyError } from "../errors.ts";

export interface ShardChoice {
  /** The shard's number, from 0. By default, the shard follows from `shardKey`. */
  readonly shard?: number | undefined;
}

export interface GroupCallOptions extends Wait, ShardChoice {}

export interface GroupProposeOptions extends GroupCallOptions {
  /** An idempotency key. A repeat of the command gets the first result or refusal, through any node. Default: none. */
  readonly key?: string | undefined;
}

export interface ChangesOptions extends Wait, ShardChoice {
  /** A position from this feed or from `readAt`. Default: before the first event. */
  readonly after?: string | undefined;
}

/** One event of the change feed. Store its position with its effect, and pass it as `after` to continue. */
export interface Change<Event> {
  readonly position: string;
  readonly event: Event;
}

/** Calls a replicated group or its shards from any node. By default, a call may take 10 seconds, and continues through failovers and moves. */
export interface GroupClient<Command, Result, Query, Answer, Event> {
  readonly name: string;
  /** The number of shards. It is 1 for a single group. */
  readonly shards: number;
  /** The shard of a command or query. Throws `OptionError`. */
  shardOf(subject: Command | Query): number;
  /**
   * Applies a command at most once, and resolves with its result. Commands that overlap may be applied in any order. Throws
   * `RefusedError`, `KeyReusedError`, `TimeoutError`, `BusyError`, `CommandTooLargeError`, `MemberRefusedError`, `OptionError`,
   * `StoppedError`, or the signal's reason. `mayCommit` is false only if this call has had no effect.
   */
  propose(command: Command, options?: GroupProposeOptions): Promise<Result>;
  /** A linearizable read. If `query` throws, or all members have diverged, the caller gets a `MemberRefusedError`. */
  read(query: Query, options?: GroupCallOptions): Promise<Answer>;
  /** Like `read`. The answer reflects exactly the events up to `position`. */
  readAt(
    query: Query,
    options?: GroupCallOptions,
  ): Promise<{ readonly answer: Answer; readonly position: string }>;
  /**
   * The events of one shard, in order and without gaps. By default, it waits through any outage. Throws `PositionLostError`,
   * `TimeoutError` if the shard does not answer for `timeoutMs`, `OptionError`, `StoppedError`, or the signal's reason.
   */
  changes(options?: ChangesOptions): AsyncIterable<Change<Event>>;
  /** Returns the command for `commitAll` or `addStaged` of @coterie/commit. It sends nothing. */
  stage(command: Command, options?: ShardChoice): Staged;
}

const body = values<never>();
const waitNames = ["signal", "timeoutMs", "shard"];
const [proposeNames, changesNames] = [
  [...waitNames, "key"],
  [...waitNames, "after"],
];

/** `shardOf` is called only if there are several shards. */
export function groupClient<Command, Result, Query, Answer, Event>(
  name: string,
  shards: readonly ShardAccess[],
  shardOf: (subject: Command | Query) => number,
): GroupClient<Command, Result, Query, Answer, Event> {
  const numberOf = (subject: Command | Query, { shard }: ShardChoice): number => {
    if (shard === undefined) return shards.length === 1 ? 0 : shardOf(subject);
    if (Number.isInteger(shard) && shard in shards) return shard;
    throw new OptionError(`shard must be an integer from 0 to ${shards.length - 1}, not ${String(shard)}.`);
  };
  const read = async (call: string, query: Query, options: GroupCallOptions) => {
    checkOptions(call, options, waitNames);
    const shard = shards[numberOf(query, options)]!;
    return { shard, found: (await shard.read({ op: "read", query }, options)) as PositionedAnswer<Answer> };
  };
  const client: GroupClient<Command, Result, Query, Answer, Event> = {
    name,
    shards: shards.length,
    shardOf: (subject) => numberOf(subject, {}),
    async propose(command, options = {}) {
      checkOptions("propose", options, proposeNames);
      const { key } = options;
      checkKey(key);
      const sent: ServiceCommand =
        key === undefined
          ? { op: "apply", command }
          : { op: "apply", command, key: [key, fingerprintOf(command)] };
      const outcome = await shards[numberOf(command, options)]!.propose(sent, options);
      if (outcome.is === "applied") return outcome.result as Result;
      throw errorOf(outcome, key, (message) => Object.assign(new BusyError(""), { message }));
    },
    read: async (query, options = {}) => (await read("read", query, options)).found.answer,
    async readAt(query, options = {}) {
      const { shard, found } = await read("readAt", query, options);
      return { answer: found.answer, position: textOf(shard, found.position) };
    },
    changes(options = {}) {
      checkOptions("changes", options, changesNames);
      if (options.shard === undefined && shards.length > 1)
        throw new OptionError(`Each shard has its own feed. Pass shard, from 0 to ${shards.length - 1}.`);
      const shard = shards[numberOf(undefined as never, options)]!;
      return changesOf(shard, positionOf(shard, options.after), options);
    },
    stage(command, options = {}) {
      refuseUnknown("stage", options, ["shard"]);
      return {
        service: client,
        shard: numberOf(command, options),
        command: body.decode(body.encode(command as never)),
      };
    },
  };
  return Object.assign(client, { [shardsKey]: shards });
}

function checkOptions(call: string, options: Wait, names: readonly string[]): void {
  refuseUnknown(call, options, names);
  const { timeoutMs = 0 } = options;
  if (typeof timeoutMs !== "number" || Number.isNaN(timeoutMs))
    throw new OptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
}

const textOf = ({ name }: ShardAccess, position: EventPosition): string => `${name}/${position.join("/")}`;

function positionOf({ name }: ShardAccess, text: string | undefined): EventPosition {
  if (text === undefined) return [0, 0, 0];
  const [, log, ...numbers] = /^(.+)\/(\d+)\/(\d+)\/(\d+)$/.exec(text) ?? [];
  if (log === name) return numbers.map(Number) as never;
  throw new OptionError(`after must be a position in the feed of ${name}, not ${JSON.stringify(text)}.`);
}

async function* changesOf<Event>(
  shard: ShardAccess,
  first: EventPosition,
  { signal, timeoutMs = Number.POSITIVE_INFINITY }: Wait,
): AsyncIterable<Change<Event>> {
  for (let after = first; ;) {
    const page = (await shard.read({ op: "events", after }, { signal, timeoutMs })) as EventPage | null;
    if (page === null) throw new PositionLostError(textOf(shard, after));
    for (const [position, encoded] of page.events) {
      signal?.throwIfAborted();
      after = position;
      yield { position: textOf(shard, position), event: body.decode(encoded) };
    }
  }
}
