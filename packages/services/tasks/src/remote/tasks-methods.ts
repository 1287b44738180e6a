import {
  type Caller,
  type Check,
  fieldsOf,
  flag,
  type Gateway,
  listOf,
  type Methods,
  oneOf,
  optional,
  text,
  whole,
} from "@coterie/client-protocol/internal/gateway";
import { BusyError, OptionError } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import {
  acknowledgeReply,
  type Content,
  needsReply,
  putReply,
  ReplyIndex,
  type ReplyTo,
} from "../legacy/replies.ts";
import { chooseScheduleOptions } from "../options.ts";
import { CronTimes } from "../schedules/cron/cron-times.ts";
import { type Declaration, zoneOf } from "../schedules/declaration.ts";
import { fingerprintOf } from "../schedules/identity.ts";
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
const fields =
  (known: Readonly<Record<string, Check>>): Check =>
  (what, value) =>
    fieldsOf(what, value, known);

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

const done = { task: name, id: whole, attempts: whole, hasChildren: optional(flag) };
const contents: Readonly<Record<string, Check>> = {
  progress: any,
  output: any,
  cancelled: optional(fields(done)),
  unsent: optional(fields({ ...done, reason: text(10_000) })),
};

const content: Check = (what, value: object) => {
  const valid = fieldsOf<Readonly<Record<string, unknown>>>(what, value, contents);
  const [kind, ...others] = Object.keys(valid);
  if (kind && others.length === 0 && (contents[kind] === any || valid[kind])) return valid;
  throw new OptionError(`${what} must be one of ${Object.keys(contents).join(", ")}.`);
};

const epoch: Check = (what, value) => (typeof value === "string" ? name(what, value) : whole(what, value));
const replyFields = {
  to: fields({ queue: name, epoch, call: whole }),
  content,
  task: name,
  id: optional(whole),
};
const changeFields = {
  action: oneOf("store", "replace", "release"),
  declarations: listOf(declaration, changesMax),
};

/** The queues of Coterie itself need a scope for all names. */
const scopeOf = (queue: string): string => (/^(coterie|replies)\./.test(queue) ? "" : queue);

/** What `remoteTasks` calls in addition to the queues: replies and stored schedules. The service's name is `tasks`. */
export function tasksMethods(gateway: Gateway, queues: Queues, scheduler: Scheduler): Methods {
  const { clock } = gateway.host;
  const replies = new ReplyIndex(clock, queues);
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
    replies: {
      isPoll: true,
      run: (after, { caller, signal }) => replies.next(caller.id, whole("after", after as number), signal),
    },
    acknowledge: { run: (last, { caller }) => replies.acknowledge(caller.id, whole("last", last as number)) },
    reply: {
      run(argument, { caller, timeoutMs }) {
        type Sent = { to: ReplyTo; content: Content; task: string; id?: number };
        const { to, content, task, id } = fieldsOf<Sent>("The reply", argument, replyFields);
        demandWrite(caller, task);
        if (!needsReply(to))
          return id && "output" in content
            ? acknowledgeReply(queues, caller.id, id, content.output, { timeoutMs })
            : undefined;
        // With the name in the id, a client cannot use up the id of the reply to a job with another name.
        const once = id === undefined ? {} : { id: `output ${id} ${fingerprintOf(task)}` };
        return putReply(clock, queues, to, content, { ...once, timeoutMs });
      },
    },
    declare: {
      isPoll: true,
      run(argument, { caller, signal }) {
        const identities = listOf(text(32), declaredMax)("identities", argument as never);
        const client = clientOf(caller);
        if (client.declared + identities.length > declaredPerClientMax)
          throw new BusyError(`A client may declare at most ${declaredPerClientMax} schedules.`);
        caller.charge(Math.floor(identities.length / identitiesPerCall));
        client.declared += identities.length;
        const cancel = client.store.declare(identities);
        return new Promise<void>((resolve) => {
          signal.addEventListener("abort", () => {
            client.declared -= identities.length;
            cancel();
            resolve();
          });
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
