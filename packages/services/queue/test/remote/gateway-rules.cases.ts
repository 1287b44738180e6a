// A gateway treats a message the same in each command that can carry it, whatever comes before or after it.
import { deepEqual } from "node:assert/strict";
import { Access } from "@coterie/service-kit/internal/gateway";
import test from "ava";
import { ClientCommands } from "../../src/remote/gateway/client-commands.ts";
import { clientQuotas } from "../../src/remote/gateway/client-quotas.ts";
import { Permissions } from "../../src/remote/gateway/permissions.ts";
import { laggingNodes } from "../support/lagging-nodes.ts";

const body = Uint8Array.of(0);
const scopes = {
  write: { service: "queues", right: "write", prefix: "q" },
  add: { service: "queuesadd", right: "write", prefix: "q" },
  read: { service: "queues", right: "read", prefix: "q" },
  none: { service: "queues", right: "write", prefix: "other" },
};
const adders = ["write", "add"];

/** The fields of a message, the scopes that may put it, and the fields after the gateway if they differ. */
const rules = [
  [{}, adders],
  [{ id: "known" }, adders],
  [{ id: "beyond the quota" }, []],
  [{ id: "known", replace: true }, ["write"]],
  [{ awaitedBy: "another" }, adders, { awaitedBy: "token.client" }],
  [{ tags: ["t", "t"] }, adders, { tags: ["t"] }],
  [{ dueAt: 1 }, adders, { delayMs: 0 }],
  [{ isAside: true }, adders, {}],
  [{ isAside: true, key: "k" }, adders],
  ...["body", "key", "id", "delayMs", "ttlMs", "attemptsMax", "tags", "keepMs", "rememberMs", "unknown"].map(
    (field) => [{ [field]: -1 }, []],
  ),
  [{ priority: 0.5 }, []],
];

/** `sizes` are the numbers of messages to try. `queues` are those of the other messages. */
const paths = {
  put: { sizes: [1, 3], queues: ["q"], pack: (puts) => ({ queue: "q", messages: puts.map(withoutQueue) }) },
  "put-batch": { sizes: [1, 3], queues: ["q", "free"], pack: (puts) => ({ puts }) },
  "put-flows": {
    sizes: [1, 3],
    queues: ["q", "free"],
    pack: (puts) => ({ flows: puts.map((put) => [put]) }),
  },
  publish: {
    sizes: [1],
    queues: ["q"],
    pack: ([put]) => ({ message: { ...withoutQueue(put), subject: "s" } }),
  },
};
const withoutQueue = ({ queue: _, subject: __, ...fields }) => fields;
const unpack = ({ messages, puts, flows, message }) => messages ?? puts ?? flows?.flat() ?? [message];

function unlessRefused(error) {
  if (!/(Option|Unsupported|AccessDenied|GroupLimit)Error$/.test(error.name)) throw error;
  return [];
}

for (const [type, { sizes, queues, pack }] of Object.entries(paths))
  test.serial(`a gateway applies its rights, quotas and checks to each message of ${type}`, async (t) => {
    const { a: node, queue, clock, until } = await laggingNodes({ subjects: ["s"] });
    await until(node.open("free"));
    await until(queue.put("", { id: "known" }));
    await until(node.log.propose({ type: "upgrade", version: 10 }));
    const before = { ...clientQuotas };
    t.teardown(() => Object.assign(clientQuotas, before));
    clientQuotas.idBytesMax = 1;
    const commands = new ClientCommands(node, new Permissions(), clock);
    const send = async (puts, caller) =>
      unpack(await commands.commandOf({ type, ...pack(puts) }, { caller }));
    const places = sizes.flatMap((length) =>
      queues.flatMap((others) => Array.from({ length }, (_, at) => ({ length, others, at }))),
    );
    for (const scope in scopes) {
      let cost = 0;
      const access = new Access("token", [scopes[scope], { ...scopes.write, prefix: "free" }]);
      const caller = { id: "token.client", access, charge: (calls) => (cost += calls) };
      for (const [fields, allowed, completed = fields] of rules)
        for (const place of places) {
          const puts = Array.from({ length: place.length }, () => ({ body, queue: place.others }));
          puts[place.at] = { body, queue: "q", ...fields };
          cost = 0;
          const put = (await send(puts, caller).catch(unlessRefused))[place.at];
          const wanted = { put: { body, ...completed }, cost: place.length / 4 };
          deepEqual(
            [scope, fields, place, put ? { put: withoutQueue(put), cost } : "refused"],
            [scope, fields, place, allowed.includes(scope) ? wanted : "refused"],
          );
        }
    }
    t.pass();
  });
