import { ifAvailable } from "@coterie/service-kit/internal/disk";
import { type Command, isListing, type Query, type Result } from "../core/commands.ts";
import type { State } from "../core/state.ts";
import { StoreOptionError } from "../errors.ts";
import type { Group } from "../node/group.ts";
import { bounded, charge, costOf, costOfFewKeys } from "../node/request-costs.ts";
import type { ChangeFeed } from "../node/watches/change-feed.ts";
import type { Backend } from "./backend.ts";
import { findKeys, nothingFound } from "./served-batches.ts";

/** An answer to a poll takes about as long as this many changes. */
const answerWork = 10;
const nothing: Query = { revision: 0, if: [], do: [], else: [] };

/** Serves clients from this node's copy of a store with one group. Throws `StoreOptionError` unless the node is a member. */
export function groupBackend(group: Group, feed: ChangeFeed): Backend {
  return {
    name: group.status().group,
    log: servedLogOf(group),
    afford(transaction, { caller, timeoutMs }) {
      const pay = ({ keyspace }: State): Command => {
        charge(caller, costOfFewKeys(transaction) ?? costOf(keyspace, transaction));
        return transaction;
      };
      return ifAvailable(() => pay(group.state)) ?? group.inspect(pay, { timeoutMs });
    },
    async getMany(keys, options) {
      await group.read(nothing, options);
      return () => ifAvailable(() => findKeys(group.state, keys)) ?? nothingFound;
    },
    recent: (known) => group.recent.after(known),
    follow({ keys, after, offset }) {
      const position = group.follow(keys, after, { offset, isOfClient: true });
      return {
        position,
        isMoveDue: () => after < group.sleeping.round,
        next: (signal) => feed.nextFor(position, [signal], answerWork),
      };
    },
  };
}

function answer(state: State, query: Query): Result {
  if (!isListing(query)) costOf(state.keyspace, query, (query as Query).revision || undefined);
  return state.read(bounded(query));
}

function servedLogOf(group: Group): Backend["log"] {
  const log = group.log as Group["log"] & Partial<Pick<Backend["log"], "openSession">>;
  if (!log.openSession) throw new StoreOptionError("Only a member of the store's log can serve clients.");
  return {
    // A long compaction takes several commands.
    propose: (command, options) =>
      command.type === "compact"
        ? group.propose(command, { timeoutMs: options?.timeoutMs })
        : group.submit(command, options),
    async read({ query }, options) {
      await log.read(nothing, options);
      // Both read a state that is at least as new. The log repairs a damaged file.
      return () => ifAvailable(() => answer(group.state, query)) ?? log.read(bounded(query), options);
    },
    barrier: (wait) => log.barrier(wait),
    openSession: (wait) => log.openSession!(wait),
    status: () => log.status(),
  };
}
