import type { Clock } from "@coterie/ports";
import {
  type Call,
  type Caller,
  type Gateway,
  logMethods,
  logReply,
  type Methods,
  whole,
} from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import { type BatchResult, batchLimits, fitsBatches } from "../core/batch.ts";
import { batchVersion, type Command, type Done } from "../core/commands.ts";
import { allKeys, oneKey } from "../core/key-range.ts";
import { onlyGroupOf } from "../node/only-group.ts";
import { demandFewOverlaps } from "../node/request-costs.ts";
import { Shards } from "../node/shards/shards.ts";
import { StoreNode } from "../node/store-node.ts";
import { sparedIn } from "../reserved-keys.ts";
import type { Store } from "../store.ts";
import type { Backend } from "./backend.ts";
import { pollChanges } from "./change-polls.ts";
import { groupBackend } from "./group-backend.ts";
import { KeyRights, type PrefixRule } from "./key-rights.ts";
import type { BatchCounts } from "./messages.ts";
import { type ClientCommand, commandOf, cursorOf, keyListOf, queryOf } from "./requests.ts";
import { batchReply, checkedBatch, nothingFound } from "./served-batches.ts";
import { ShardsBackend } from "./shards-backend.ts";

export interface StoreMethodsOptions {
  /** Allows further keys, for a service that keeps its data in the store. It is asked once for each connection. */
  readonly prefixes?: PrefixRule | undefined;
}

/** The methods that `remoteStore` calls. Throws `StoreOptionError` if the store has one group, and this node is no member. */
export function storeMethods(
  gateway: Gateway,
  store: Store,
  { prefixes }: StoreMethodsOptions = {},
): Methods {
  const backend = backendOf(store, gateway.host.clock);
  const { name, log } = backend;
  const known = new WeakMap<Caller, KeyRights>();
  const rightsOf = (caller: Caller): KeyRights =>
    known.get(caller) ?? known.set(caller, new KeyRights(caller, prefixes)).get(caller)!;
  const signaturesOf = (lease: number, { id }: Caller): readonly string[] =>
    gateway.sign(`${name}/lease/${lease}/${id}`);

  function command(sent: unknown, call: Call): Command | Promise<Command> {
    const valid = commandOf(sent);
    const rights = rightsOf(call.caller);
    rights.demandAny("write");
    if (valid.type === "grant") return valid;
    if (valid.type === "batch") return checkedBatch(valid, rights, backend, call) as unknown as Command;
    if (valid.type === "transaction" || valid.type === "put") {
      const transaction =
        valid.type === "put" ? ({ type: "transaction", if: [], do: [valid], else: [] } as const) : valid;
      rights.demandFor(transaction);
      const spares = sparedIn((store as StoreNode).base, transaction);
      if (valid.type === "transaction") demandFewOverlaps(valid);
      const isNew = valid.type === "transaction" && valid.omitsAnswers;
      const versioned = isNew ? { ...valid, version: batchVersion } : transaction;
      return backend.afford(spares ? { ...versioned, spares } : versioned, call);
    }
    if (valid.type === "compact") {
      rights.demand("write", allKeys);
      return valid;
    }
    const { type, lease, signatures } = valid;
    if (signaturesOf(lease, call.caller).some((one) => signatures.includes(one))) return { type, lease };
    throw new AccessDeniedError(`Lease ${lease} belongs to another client.`);
  }

  const methods = logMethods(gateway, log, {
    demandWriter: (caller) => rightsOf(caller).demandAny("write"),
    command,
    query(sent, call) {
      const query = queryOf(sent);
      rightsOf(call.caller).demandFor(query);
      return { query, call };
    },
    isRenewal: ({ type }) => type === "renew",
    result(result, call, sent) {
      if ((sent as ClientCommand).type === "batch") return batchReply(result as BatchResult, call);
      const { refused, lease, revision } = result as Done;
      if (!refused && (sent as ClientCommand).type === "put") return { revision };
      return refused || !lease
        ? result
        : { ...(result as Done), signatures: signaturesOf(lease, call.caller) };
    },
  });
  const { getMany = async () => () => nothingFound } = backend;
  const ofManyKeys = logMethods(
    gateway,
    { ...log, read: getMany },
    {
      command,
      query(sent, { caller }) {
        const [keys, rights] = [keyListOf(sent), rightsOf(caller)];
        rights.demandAny("read");
        caller.countBatch?.(keys.length);
        return keys.map((key) => (rights.allows("read", oneKey(key)) ? key : null));
      },
    },
  );
  return {
    ...methods,
    getMany: ofManyKeys.read!,
    batchCounts: {
      run(_, { caller }) {
        rightsOf(caller).demandAny("read");
        // A client pays for a batch afterwards. At a low rate, a large one would stop it for long.
        const count = Math.min(batchLimits.count, Math.ceil(gateway.limits.callsPerSecond / 100));
        const getsMax = backend.getMany ? count : 0;
        const takesWrites = fitsBatches((store as StoreNode).base.commandBytesMax);
        return logReply<BatchCounts>(log, { getsMax, writesMax: takesWrites ? getsMax : 0 });
      },
    },
    recent: {
      run(after, call) {
        rightsOf(call.caller).demandAny("read");
        return logReply(log, backend.recent(whole("after", after as number), call));
      },
    },
    fullness: {
      async run(_, { caller }) {
        rightsOf(caller).demandAny("read");
        return logReply(log, await (store as StoreNode).base.fullness!({}));
      },
    },
    changes: {
      isPoll: true,
      run(argument, call) {
        const cursor = cursorOf(argument);
        rightsOf(call.caller).demand("read", cursor.keys);
        return pollChanges(backend, (store as StoreNode).feed, cursor, call);
      },
    },
  };
}

function backendOf(store: Store, clock: Clock): Backend {
  if (store instanceof StoreNode && store.base instanceof Shards && !store.base.only)
    return new ShardsBackend(store.base, store.feed, clock);
  const { group, feed } = onlyGroupOf(store);
  return groupBackend(group, feed);
}
