import { BusyError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Queues } from "@coterie/queue";
import {
  type Caller,
  type Check,
  fieldsOf,
  flag,
  listOf,
  type Methods,
  oneOf,
  optional,
  text,
} from "@coterie/service-kit/internal/gateway";
import { chooseScheduleOptions } from "../options.ts";
import { CronTimes } from "../schedules/cron/cron-times.ts";
import { type Declaration, zoneOf } from "../schedules/declaration.ts";
import {
  type Action,
  changesMax,
  declaredMax,
  type ListQuery,
  type ScheduleStore,
} from "../schedules/schedule-store.ts";
import type { Scheduler } from "../schedules/scheduler.ts";

/** The schedules that one client may declare. */
const declaredPerClientMax = 200_000;
/** Checking a pattern takes as long as this many calls. */
const patternCost = 10;
/** Noting this many identities takes as long as one call. */
const identitiesPerCall = 20;

const any: Check = (_, value) => value;
const name = text(255);

const declarationFields = {
  name,
  pattern: text(1_000),
  input: any,
  localZone: optional(name),
  addsLate: optional(flag),
  needsCode: optional(flag),
  isRaw: optional(flag),
  ...{ timeZone: any, id: any, overlap: any, catchUp: any, key: any, priority: any, ttlMs: any, tags: any },
};

const declaration: Check<Declaration> = (what, value) => {
  const { name, pattern, input, localZone, addsLate, needsCode, isRaw, ...options } = fieldsOf<Declaration>(
    what,
    value,
    declarationFields,
  );
  const { stored: _, ...chosen } = chooseScheduleOptions(options);
  const valid = { ...chosen, name, pattern, input, localZone, addsLate, needsCode, isRaw };
  if (zoneOf(valid) === undefined) throw new OptionError("A stored schedule needs a time zone.");
  new CronTimes(pattern, zoneOf(valid));
  return valid;
};

const changeFields = {
  action: oneOf("store", "release"),
  declarations: listOf(declaration, changesMax),
};

/** A client sends each identity with a space and its version. */
function versionIn(entry: string): [identity: string, version: string] {
  const [identity = "", version = ""] = entry.split(" ");
  return [identity, version];
}

/** The queues of Coterie itself need a scope for all names. */
const scopeOf = (queue: string): string => (/^(coterie|replies)\./.test(queue) ? "" : queue);

/** What `remoteTasks` calls in addition to the queues: the stored schedules. The service's name is `tasks`. */
export function tasksMethods(queues: Queues, scheduler: Scheduler): Methods {
  const clients = new WeakMap<Caller, { readonly store: ScheduleStore; declared: number }>();
  const clientOf = (caller: Caller): { readonly store: ScheduleStore; declared: number } => {
    const { id, access } = caller;
    const mayRead = (queue: string): boolean => access.allows("queues", "read", scopeOf(queue));
    const mayAdd = (queue: string): boolean => access.allows("queues", "write", scopeOf(queue));
    if (!clients.has(caller))
      clients.set(caller, { store: scheduler.storeFor({ id, mayRead, mayAdd }), declared: 0 });
    return clients.get(caller)!;
  };
  const demandWrite = ({ access }: Caller, queue: string): void => {
    access.demand("queues", "write", scopeOf(queues.existing(queue).name));
  };
  return {
    declare: {
      isPoll: true,
      run(argument, { caller, signal }) {
        const identities = listOf(text(64), declaredMax)("identities", argument as never);
        const client = clientOf(caller);
        if (client.declared + identities.length > declaredPerClientMax)
          throw new BusyError(`A client may declare at most ${declaredPerClientMax} schedules.`);
        caller.charge(Math.floor(identities.length / identitiesPerCall));
        client.declared += identities.length;
        const { promise, resolve } = Promise.withResolvers<readonly string[]>();
        const cancel = client.store.declare(new Map(identities.map(versionIn)), resolve);
        const onAbort = (): void => resolve([]);
        signal.addEventListener("abort", onAbort);
        return promise.finally(() => {
          signal.removeEventListener("abort", onAbort);
          client.declared -= identities.length;
          cancel();
        });
      },
    },
    change: {
      run(argument, { caller, timeoutMs }) {
        type Sent = { action: Action; declarations: Declaration[] };
        caller.charge(
          patternCost * Math.min(changesMax, Number((argument as Sent)?.declarations?.length) || 0),
        );
        const { action, declarations } = fieldsOf<Sent>("The change", argument, changeFields);
        for (const { name } of declarations) demandWrite(caller, name);
        return clientOf(caller).store.change(action, declarations, { timeoutMs });
      },
    },
    schedules: {
      run(argument, { caller, timeoutMs }) {
        const sent = fieldsOf<ListQuery>("The call", argument, {
          name: optional(name),
          after: text(4_000),
          all: optional(flag),
        });
        if (sent.name !== undefined) caller.access.demand("queues", "read", scopeOf(sent.name));
        caller.charge(1_000);
        return clientOf(caller).store.list(sent.name, sent.after, { timeoutMs }, sent.all);
      },
    },
    remove: {
      run(argument, { caller, timeoutMs }) {
        const sent = fieldsOf<{ name: string; id: string }>("The call", argument, { name, id: name });
        demandWrite(caller, sent.name);
        return clientOf(caller).store.remove(sent.name, sent.id, { timeoutMs });
      },
    },
  };
}
