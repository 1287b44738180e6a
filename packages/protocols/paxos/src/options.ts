import { type Chosen, chooseOptions, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import type { ConsensusGroupsOptions, ConsensusOptions } from "@coterie/replication/internal";
import { type ByteCodec, values } from "@coterie/state-machine";
import { type Quorums, quorumsOf } from "./core/quorums.ts";
import { OptionError } from "./errors.ts";

/** Options of `createPaxos`. Durations are in milliseconds, sizes in bytes. Use the same options on every member. */
export interface PaxosOptions<Command, Result, Query, Answer>
  extends ConsensusOptions<Command, Result, Query, Answer> {}

/** Options of `createPaxosGroups`. Durations are in milliseconds, sizes in bytes. Use the same options on every host. */
export interface PaxosGroupsOptions extends ConsensusGroupsOptions {}

/** Options of `createSynod`. Durations are in milliseconds. Use the same name, acceptors and quorums on every node. */
export interface SynodOptions<Value> {
  /** The name of the agreement: 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly name: string;
  /** The nodes that store accepted proposals. A value can be chosen as long as a majority of them are running. */
  readonly acceptors: readonly NodeId[];
  /** How many acceptors must accept a value for it to be chosen. Default: a majority. */
  readonly acceptQuorum?: number;
  /** How many acceptors must promise before a value is proposed. Default: the smallest number that is safe. */
  readonly prepareQuorum?: number;
  /**
   * A node that proposes on behalf of the others, which reduces contention. If it does not respond, the other nodes make
   * their own proposals. Default: none.
   */
  readonly distinguished?: NodeId;
  /** Encodes values. Default: `values()`, which also reads JSON. */
  readonly values?: ByteCodec<Value>;
  /**
   * How long a proposer waits for responses before it tries again. The delay grows with each attempt and is partly random.
   * Default: 200.
   */
  readonly retryMs?: number;
  /** The default timeout of `propose` and `learn`. Default: 10,000. */
  readonly timeoutMs?: number;
}

const synodTable: OptionTable<SynodOptions<unknown>> = {
  name: { is: [isNodeId, "be 1 to 64 characters of [A-Za-z0-9._-]"] },
  acceptors: { is: [areNodes, "be a list of different nodes, at least one"] },
  acceptQuorum: { default: 0, min: 0, whole: true },
  prepareQuorum: { default: 0, min: 0, whole: true },
  distinguished: { default: "", is: [(id) => id === "" || isNodeId(id), "be the id of a node"] },
  values: { default: values<unknown>() },
  retryMs: { default: 200 },
  timeoutMs: { default: 10_000 },
};

function areNodes(ids: unknown): boolean {
  return Array.isArray(ids) && ids.length > 0 && ids.every(isNodeId) && new Set(ids).size === ids.length;
}

/** Throws `OptionError`. */
export function chooseSynodOptions<Value>(
  options: SynodOptions<Value>,
): Chosen<SynodOptions<Value>> & { readonly quorums: Quorums } {
  const chosen = chooseOptions("createSynod", options, synodTable, OptionError) as Chosen<
    SynodOptions<Value>
  >;
  const { acceptors, acceptQuorum, prepareQuorum } = chosen;
  const quorums = quorumsOf(acceptors.length, {
    ...(acceptQuorum > 0 ? { accept: acceptQuorum } : {}),
    ...(prepareQuorum > 0 ? { prepare: prepareQuorum } : {}),
  });
  return { ...chosen, quorums };
}
