import type { Consensus } from "@coterie/log-engine";
import { NewerDataError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type StateMachine, stateMachine } from "@coterie/state-machine";
import type { BackupRights } from "../backup/ownership/policy.ts";
import { thisRelease } from "./release.ts";
import type { ShardCounts, Sharding, ShardNode } from "./shard-nodes.ts";
import {
  changeTokens,
  noTokens,
  type TokenCommand,
  type TokenRefusal,
  type TokenTable,
} from "./token-table.ts";

interface Jump {
  /** The history that began with an adoption. All its nodes ask for the jump, and the first counts. */
  readonly history?: string;
  readonly to: number;
  readonly done: readonly string[];
}

/** What all nodes of a cluster agree on. */
export interface ClusterRecord {
  /** The first voters of each service that was ever opened, by the service's name. */
  readonly services: Readonly<Record<string, readonly NodeId[]>>;
  /** The first release that has each service, if its command has named one. */
  readonly releases?: Readonly<Record<string, string>>;
  /** Nodes that were told to leave, each with the number of its process. A node that starts again joins again. */
  readonly leaving: Readonly<Record<NodeId, number>>;
  readonly tokens?: TokenTable;
  readonly backup?: BackupRights;
  /** After a restore or a recovery: the number beyond which the services continue, and the groups that already do. */
  readonly jump?: Jump;
  /** Missing if the store has no shards. */
  readonly sharding?: Sharding;
}

export type RecordCommand =
  /** Opens a service on all nodes. If it is open already, its first voters stay the same. */
  | {
      readonly type: "found";
      readonly service: string;
      readonly voters: readonly NodeId[];
      readonly release?: string;
      /** Only for the store. */
      readonly counts?: ShardCounts | undefined;
    }
  /** Names the nodes that should hold the store's shards. */
  | { readonly type: "place"; readonly nodes: readonly ShardNode[] }
  /** A negative `epoch` removes the node from `leaving`. */
  | { readonly type: "leave"; readonly node: NodeId; readonly epoch: number }
  /** Adds writers of the continuous backup. */
  | ({ readonly type: "backup"; readonly writers: readonly string[] } & BackupRights)
  | { readonly type: "jump"; readonly to: number; readonly history?: string }
  | { readonly type: "jumped"; readonly group: string; readonly version?: number }
  | TokenCommand;

type RecordResult = TokenRefusal | null;
export type RecordLog = Consensus<RecordCommand, RecordResult, null, ClusterRecord>;

type Writable = {
  services: Record<string, readonly NodeId[]>;
  leaving: Record<NodeId, number>;
  releases?: Record<string, string>;
  tokens?: TokenTable;
  jump?: Jump;
  backup?: BackupRights;
  sharding?: Sharding;
};

const writersMax = 32;

export const isAboutTokens = (command: RecordCommand): command is TokenCommand =>
  ["addToken", "revokeToken", "restoreTokens"].includes(command.type);

/** The command that opens a service. `counts` divides the store. */
export function founding(
  service: string,
  voters: readonly NodeId[],
  counts: ShardCounts | undefined,
): RecordCommand {
  return { type: "found", service, voters, ...(service === "store" && counts && { counts }) };
}

/** The command that raises the cluster version. It names no group, so only its version has an effect. */
export const raising = (version: number): RecordCommand => ({ type: "jumped", group: "", version });

function versionOf(command: RecordCommand): number {
  if ("version" in command) return command.version as number;
  if (command.type === "jump" || command.type === "jumped") return 3;
  if (command.type === "backup" || command.type === "place" || (command.type === "found" && command.counts))
    return 2;
  return Number(isAboutTokens(command));
}

/** The version that its commands have required is the cluster version. Calls `onChange` after each change, on every node. */
export function clusterRecord(
  onChange: () => void,
  latest: number = thisRelease.latest,
): StateMachine<RecordCommand, RecordResult, null, ClusterRecord> {
  return stateMachine<Writable, RecordCommand, RecordResult, null, ClusterRecord>({
    version: latest,
    versionOf,
    initial: () => ({ services: {}, leaving: {} }),
    apply(record, command) {
      if (isAboutTokens(command)) {
        const tokens = changeTokens(record.tokens ?? noTokens, command);
        if (typeof tokens === "string") return tokens;
        record.tokens = tokens;
      } else if (command.type === "found") {
        if (command.counts && !record.services[command.service])
          record.sharding = { ...command.counts, nodes: command.voters.toSorted().map((id) => ({ id })) };
        record.services[command.service] ??= command.voters;
        if (command.release) record.releases = { ...record.releases, [command.service]: command.release };
      } else if (command.type === "backup") {
        const { type: _, writers, ...more } = command;
        const earlier = record.backup?.writers?.filter((id) => !writers.includes(id)) ?? [];
        record.backup = { ...record.backup, ...more, writers: [...earlier, ...writers].slice(-writersMax) };
      } else if (command.type === "place") record.sharding &&= { ...record.sharding, nodes: command.nodes };
      else if (command.type === "jump") {
        const { to, history } = command;
        if (history === undefined) record.jump = { to, done: [] };
        else if (history !== record.jump?.history) record.jump = { to, done: [], history };
      } else if (command.type === "jumped")
        record.jump &&= { ...record.jump, done: [...new Set([...record.jump.done, command.group])] };
      else if (command.type !== "leave") {
        const { type, release } = command as { readonly type: string; readonly release?: string };
        throw new NewerDataError(`The cluster's log has the unknown command ${type}`, release);
      } else if (command.epoch < 0) delete record.leaving[command.node];
      else record.leaving[command.node] = command.epoch;
      onChange();
      return null;
    },
    query: (record) => record,
  });
}
