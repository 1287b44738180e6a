import { defaultPrefix, type Views } from "@coterie/objects/internal/remote";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import {
  type Call,
  type Check,
  fieldsOf,
  listOf,
  type Method,
  type Methods,
  oneOf,
  optional,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { ClientsQuery, Inspector } from "../inspector.ts";
import { readableProblems } from "../problems/readable.ts";

/** Counts against a client's rate. A scan reads thousands of keys. */
const callCost = 200;

const limit: Check<number> = (name, value: number) => Math.max(1, whole(name, value, 1_000));
const type: Check<string> = (name, value: unknown) => {
  if (typeof value === "string" && /^[\w.-]{1,64}$/.test(value)) return value;
  throw new OptionError(`${name} must be 1 to 64 letters, digits, dots, hyphens or underscores.`);
};
const [prefix, longText, number] = [text(100), text(4_000), optional(whole)];
const address = { prefix, type, name: text(512) };
const page = { search: longText, after: longText, limit };
const status = oneOf("running", "blocked", "completed", "failed", "cancelled");
const runsFields = {
  ...{ prefix: optional(prefix), type: optional(type), statuses: optional(listOf(status, 5)) },
  ...{ tag: optional(longText), search: optional(longText), error: optional(longText) },
  ...{ since: number, until: number, after: optional(longText), limit },
};
const orderFields = {
  ...address,
  action: oneOf("retry", "resume", "cancel", "end", "send"),
  ...{ id: text(128), startedAt: number, step: number, version: number },
  ...{ text: optional(longText), json: optional(text(256 * 1_024)) },
};

/** The methods that `remoteInspector` calls. */
export function inspectorMethods(inspector: Inspector, usesStore: () => boolean): Methods {
  const begin = ({ caller, signal, timeoutMs }: Call): Wait => {
    caller.charge(callCost);
    return { signal, timeoutMs };
  };
  // These read the keys of all types and prefixes.
  const reading = (read: (sent: unknown, wait: Wait) => unknown): Method => ({
    run(sent, call) {
      const { access } = call.caller;
      if (usesStore()) access.demand("store", "read", "");
      else access.demand("cluster", "read", "");
      return read(sent, begin(call));
    },
  });
  const detailOf = (sent: unknown): Views.DetailQuery =>
    fieldsOf("The query", sent, { ...address, before: number });
  return {
    internalKeys: reading((_, wait) => inspector.internalKeys(wait)),
    types: reading((_, wait) => inspector.types(wait)),
    health: reading((_, wait) => inspector.health(wait)),
    runs: reading((sent, wait) => inspector.runs(fieldsOf("The query", sent, runsFields), wait)),
    errors: reading((sent, wait) => inspector.errors(fieldsOf("The query", sent, runsFields), wait)),
    run: reading((sent, wait) => inspector.run(detailOf(sent), wait)),
    objects: reading((sent, wait) =>
      inspector.objects(fieldsOf("The query", sent, { prefix, type, ...page }), wait),
    ),
    object: reading((sent, wait) => inspector.object(detailOf(sent), wait)),
    act: {
      run(sent, call) {
        const order = fieldsOf<Views.RunOrder>("The order", sent, orderFields);
        const { access } = call.caller;
        access.demand("objects", "write", order.type);
        if (order.prefix !== defaultPrefix) access.demand("store", "write", order.prefix);
        return inspector.act(order, begin(call));
      },
    },
    problems: {
      async run(_, call) {
        call.caller.access.demand("cluster", "read", "");
        return readableProblems(call.caller.access, await inspector.problems!(begin(call)));
      },
    },
    clients: {
      run(sent, call) {
        call.caller.access.demand("cluster", "read", "");
        return inspector.clients(fieldsOf<ClientsQuery>("The query", sent, page), begin(call));
      },
    },
  };
}
