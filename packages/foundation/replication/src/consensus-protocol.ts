import type { ConsensusErrors, Protocol, RecoveredLog } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { Codec } from "@coterie/ports";
import type { LeaderCore } from "./core/leader-core.ts";
import type { LeaderOptions } from "./core/leader-options.ts";
import type { LeaderMessage } from "./core/replication-state.ts";

/** The protocol's own messages. */
export type MessageBody = { $case: string; value: unknown };

/** The differences between Raft, Multi-Paxos and Zab that are visible outside their cores. */
export interface ConsensusProtocol<Body extends MessageBody = MessageBody> extends Protocol {
  readonly errors: ConsensusErrors;
  readonly messages: Codec<LeaderMessage<Body>>;
  createCore(
    options: LeaderOptions,
    random: Random,
    recovered: RecoveredLog,
    now: number,
  ): LeaderCore<Body, never>;
}

/** The function that starts a member: `createRaft`. */
export function creatorOf({ name }: Pick<Protocol, "name">): string {
  return `create${name[0]!.toUpperCase()}${name.slice(1)}`;
}
