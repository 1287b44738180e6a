import type { Key } from "@coterie/hashing";
import type { ServiceOptions } from "@coterie/log-engine";
import { serviceTable } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import { type Chosen, chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import type { DefinedStateMachine } from "@coterie/state-machine";
import { serviceMachine } from "@coterie/state-machine/internal";
import type { Logs } from "./shared-logs.ts";

/** Options of `part.shards`. */
export interface ShardsOptions<Command, Result, Query, Answer, Event> extends ServiceOptions {
  /** A result of `stateMachine()`. Each shard has its own state. */
  readonly stateMachine: DefinedStateMachine<Command, Result, Query, Answer, Event>;
  /** `createRaftGroups`, `createPaxosGroups`, `createZabGroups`, or a function that calls one. It is the same for all shards of a stack. */
  readonly log: (host: Host) => Promise<Logs>;
  /** The number of shards. It can never change, so choose a few times the number of nodes that you expect. Default: 1. */
  readonly count?: number;
  /** Returns the key of a command or query, such as its account. Equal keys are in the same shard. Keep it in later releases. */
  readonly shardKey?: (subject: NoInfer<Command | Query>) => Key;
  /** How many nodes store each shard. Default: 3. */
  readonly replicas?: number;
}

export type ChosenShards = Chosen<ShardsOptions<unknown, unknown, unknown, unknown, unknown>>;

const isFunction = (value: unknown): boolean => typeof value === "function";

export const shardsTable: OptionTable<ShardsOptions<unknown, unknown, unknown, unknown, unknown>> = {
  stateMachine: {},
  log: {
    is: [
      (log) => typeof log === "function" && log.length < 2,
      "be a function for many groups, such as createRaftGroups",
    ],
  },
  count: { default: 1, whole: true, max: 4_096 },
  shardKey: { default: null as never, is: [(value) => value === null || isFunction(value), "be a function"] },
  replicas: { default: 3, whole: true, max: 15 },
  ...serviceTable,
};

/** Throws `OptionError`. */
export function chooseShardsOptions(name: string, options: object): ChosenShards {
  // A shard's log adds numbers to the name, after dots.
  if (typeof name !== "string" || !/^[\w-]{1,48}$/.test(name))
    throw new OptionError(
      `The name of shards must be 1 to 48 characters of [A-Za-z0-9_-], not ${String(name)}.`,
    );
  const chosen = chooseOptions("part.shards", options as ChosenShards, shardsTable);
  if (chosen.count > 1 && chosen.shardKey === null)
    throw new OptionError("Several shards need shardKey, which returns the key of a command or query.");
  // A node without a replica must refuse an invalid state machine too.
  serviceMachine(chosen.stateMachine);
  return chosen;
}
