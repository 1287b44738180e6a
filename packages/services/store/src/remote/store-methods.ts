import { ifAvailable } from "@coterie/service-kit/disk";
import {
  type Call,
  type Caller,
  type Gateway,
  logMethods,
  logReply,
  type Methods,
  type ServedLog,
  whole,
} from "@coterie/service-kit/gateway";
import { AccessDeniedError } from "@coterie/service-kit/remote";
import {
  type Command,
  type Done,
  isListing,
  type Query,
  type Result,
  type Transaction,
} from "../core/commands.ts";
import { allKeys } from "../core/key-range.ts";
import type { State } from "../core/state.ts";
import { StoreOptionError } from "../errors.ts";
import type { Group } from "../node/group.ts";
import { onlyGroupOf } from "../node/only-group.ts";
import type { Store } from "../store.ts";
import { pollChanges } from "./change-polls.ts";
import { batchBytes, costOf, demandFewOverlaps } from "./costs.ts";
import { KeyRights, type PrefixRule } from "./key-rights.ts";
import { type ClientCommand, commandOf, cursorOf, queryOf } from "./requests.ts";

/** Looking at this many keys counts as one call against the client's rate. */
const keysPerCall = 10;

export interface StoreMethodsOptions {
  /** Allows further keys, for a service that keeps its data in the store. It is asked once for each connection. */
  readonly prefixes?: PrefixRule | undefined;
}

/** The methods that `remoteStore` calls. Throws `StoreOptionError` unless this node is a member of a store with one group. */
export function storeMethods(
  gateway: Gateway,
  store: Store,
  { prefixes }: StoreMethodsOptions = {},
): Methods {
  const { group, feed } = onlyGroupOf(store);
  const name = group.status().group;
  const known = new WeakMap<Caller, KeyRights>();
  const rightsOf = (caller: Caller): KeyRights =>
    known.get(caller) ?? known.set(caller, new KeyRights(caller, prefixes)).get(caller)!;
  const signaturesOf = (lease: number, { id }: Caller): readonly string[] =>
    gateway.sign(`${name}/lease/${lease}/${id}`);

  /** Every node will do this work, so the client pays before the command enters the log. */
  function afford(
    transaction: Command & Transaction,
    { caller, timeoutMs }: Call,
  ): Command | Promise<Command> {
    const pay = ({ keyspace }: State): Command => {
      const { count, bytes } = costOf(keyspace, transaction);
      caller.charge(count / keysPerCall, bytes);
      return transaction;
    };
    return ifAvailable(() => pay(group.state)) ?? group.inspect(pay, { timeoutMs });
  }

  function command(sent: unknown, call: Call): Command | Promise<Command> {
    const valid = commandOf(sent);
    const rights = rightsOf(call.caller);
    rights.demandAny("write");
    if (valid.type === "grant") return valid;
    if (valid.type === "transaction" || valid.type === "put") {
      const transaction =
        valid.type === "put" ? ({ type: "transaction", if: [], do: [valid], else: [] } as const) : valid;
      rights.demandFor(transaction);
      if (valid.type === "transaction") demandFewOverlaps(valid);
      return afford(transaction, call);
    }
    if (valid.type === "compact") {
      rights.demand("write", allKeys);
      return valid;
    }
    const { type, lease, signatures } = valid;
    if (signaturesOf(lease, call.caller).some((one) => signatures.includes(one))) return { type, lease };
    throw new AccessDeniedError(`Lease ${lease} belongs to another client.`);
  }

  const methods = logMethods(gateway, servedLogOf(group), {
    demandWriter: (caller) => rightsOf(caller).demandAny("write"),
    command,
    query(sent, { caller }) {
      const valid = queryOf(sent);
      rightsOf(caller).demandFor(valid);
      return valid;
    },
    isRenewal: ({ type }) => type === "renew",
    result(result, { caller }, sent) {
      const { refused, lease, revision } = result as Done;
      if (!refused && (sent as ClientCommand).type === "put") return { revision };
      return refused || !lease ? result : { ...(result as Done), signatures: signaturesOf(lease, caller) };
    },
  });
  return {
    ...methods,
    recent: {
      run(after, { caller }) {
        rightsOf(caller).demandAny("read");
        return logReply(group, group.recent.after(whole("after", after as number)));
      },
    },
    changes: {
      isPoll: true,
      run(argument, call) {
        const cursor = cursorOf(argument);
        rightsOf(call.caller).demand("read", cursor.keys);
        return pollChanges(group, feed, cursor, call);
      },
    },
  };
}

/** A listing's page may be cut short, and the client then asks for the rest. */
function bounded(query: Query): Query {
  return isListing(query) ? { ...query, do: [{ ...query.do[0], bytesMax: batchBytes }] } : query;
}

function answer(state: State, query: Query): Result {
  if (!isListing(query)) costOf(state.keyspace, query, (query as Query).revision || undefined);
  return state.read(bounded(query));
}

const nothing: Query = { revision: 0, if: [], do: [], else: [] };

type Served = ServedLog<Command, Result, Query, Result | (() => Result | Promise<Result>)>;

function servedLogOf(group: Group): Served {
  const log = group.log as Group["log"] & Partial<Pick<Served, "openSession">>;
  if (!log.openSession) throw new StoreOptionError("Only a member of the store's log can serve clients.");
  return {
    // A long compaction takes several commands.
    propose: (command, options) =>
      command.type === "compact"
        ? group.propose(command, { timeoutMs: options?.timeoutMs })
        : log.propose(command, options),
    async read(query, options) {
      await log.read(nothing, options);
      // Both read a state that is at least as new. The log repairs a damaged file.
      return () => ifAvailable(() => answer(group.state, query)) ?? log.read(bounded(query), options);
    },
    barrier: (wait) => log.barrier(wait),
    openSession: (wait) => log.openSession!(wait),
    status: () => log.status(),
  };
}
