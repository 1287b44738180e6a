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
import { AccessDeniedError, type LogReply } from "@coterie/service-kit/remote";
import { type Command, isListing, type Query, type Result, type Transaction } from "../core/commands.ts";
import { allKeys } from "../core/key-range.ts";
import { StoreOptionError } from "../errors.ts";
import type { Group } from "../node/group.ts";
import { onlyGroupOf } from "../node/only-group.ts";
import type { Store } from "../store.ts";
import { pollChanges } from "./change-polls.ts";
import { keysPerCall, keysTouchedBy, shortened } from "./costs.ts";
import { KeyRights, type PrefixRule } from "./key-rights.ts";
import { commandOf, cursorOf, queryOf } from "./requests.ts";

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

  async function afford<Request extends Transaction>(
    request: Request,
    call: Call,
    at?: number,
  ): Promise<Request> {
    const wait = { timeoutMs: call.timeoutMs };
    const count = await group.inspect(({ keyspace }) => keysTouchedBy(keyspace, request, at), wait);
    call.caller.charge(count / keysPerCall);
    return request;
  }

  function command(sent: unknown, call: Call): Command | Promise<Command> {
    const valid = commandOf(sent);
    const rights = rightsOf(call.caller);
    rights.demandAny("write");
    if (valid.type === "grant") return valid;
    if (valid.type === "transaction") {
      rights.demandFor(valid);
      return isOneChange(valid) ? valid : afford(valid, call);
    }
    if (valid.type === "compact") {
      rights.demand("write", allKeys);
      return valid;
    }
    const { type, lease, signatures } = valid;
    if (signaturesOf(lease, call.caller).some((one) => signatures.includes(one))) return { type, lease };
    throw new AccessDeniedError(`Lease ${lease} belongs to another client.`);
  }

  function query(sent: unknown, call: Call): Query | Promise<Query> {
    const valid = queryOf(sent);
    rightsOf(call.caller).demandFor(valid);
    return isListing(valid) ? valid : afford(valid, call, (valid as Query).revision || undefined);
  }

  const methods = logMethods(gateway, servedLogOf(group), {
    command,
    query,
    isRenewal: ({ type }) => type === "renew",
  });
  return {
    ...methods,
    session: {
      run(argument, call) {
        rightsOf(call.caller).demandAny("write");
        return methods.session!.run(argument, call);
      },
    },
    propose: {
      async run(argument, call) {
        const reply = (await methods.propose!.run(argument, call)) as LogReply<Result>;
        const { value } = reply;
        if (value.refused !== undefined || value.lease === 0) return reply;
        return { ...reply, value: { ...value, signatures: signaturesOf(value.lease, call.caller) } };
      },
    },
    recent: {
      run(after, { caller }) {
        rightsOf(caller).demandAny("read");
        return logReply(group, group.recent.after(whole("after", after as number)));
      },
    },
    changes: {
      isPoll: true,
      async run(argument, call) {
        const cursor = cursorOf(argument);
        rightsOf(call.caller).demand("read", cursor.keys);
        return logReply(group, await pollChanges(group, feed, cursor, call));
      },
    },
  };
}

/** The state machine itself limits the work of one put or one deletion. */
function isOneChange({ if: conditions, do: steps, else: others }: Transaction): boolean {
  return conditions.length === 0 && others.length === 0 && steps.length === 1 && steps[0]!.type !== "get";
}

type Served = ServedLog<Command, Result, Query, Result>;

function servedLogOf(group: Group): Served {
  const log = group.log as Group["log"] & Partial<Served>;
  if (!log.openSession) throw new StoreOptionError("Only a member of the store's log can serve clients.");
  return {
    // A long compaction takes several commands.
    propose: (command, options) =>
      command.type === "compact"
        ? group.propose(command, { timeoutMs: options?.timeoutMs })
        : log.propose(command, options),
    read: (query, options) =>
      isListing(query) ? log.read(query, options).then(shortened) : log.read(query, options),
    barrier: (wait) => log.barrier(wait),
    openSession: (wait) => log.openSession!(wait),
    status: () => log.status(),
  };
}
