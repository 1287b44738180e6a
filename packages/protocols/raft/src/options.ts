import type { ConsensusGroupsOptions, ConsensusOptions } from "@coterie/replication/internal";

/** Options of `createRaft`. Durations are in milliseconds, sizes in bytes. Use the same options on every member. */
export interface RaftOptions<Command, Result, Query, Answer>
  extends ConsensusOptions<Command, Result, Query, Answer> {}

/** Options of `createRaftGroups`. Durations are in milliseconds, sizes in bytes. Use the same options on every host. */
export interface RaftGroupsOptions extends ConsensusGroupsOptions {}
