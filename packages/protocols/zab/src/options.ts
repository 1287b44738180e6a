import type { ConsensusGroupsOptions, ConsensusOptions } from "@coterie/replication/internal";

/** Options of `createZab`. Durations are in milliseconds, sizes in bytes. Use the same options on every member. */
export interface ZabOptions<Command, Result, Query, Answer>
  extends ConsensusOptions<Command, Result, Query, Answer> {}

/** Options of `createZabGroups`. Durations are in milliseconds, sizes in bytes. Use the same options on every host. */
export interface ZabGroupsOptions extends ConsensusGroupsOptions {}
