// Tokens and the HTTP routes.
import { AccessDeniedError } from "@coterie/cluster";
import type { Behaviors, Context } from "./behavior.ts";

const rightsFor = (...calls: Promise<unknown>[]): Promise<string[]> =>
  Promise.all(
    calls.map((call) =>
      call.then(
        () => "allowed",
        (error) => (error instanceof AccessDeniedError ? "denied" : String(error)),
      ),
    ),
  );

const statusesOf = (...calls: Promise<Response>[]): Promise<number[]> =>
  Promise.all(calls.map(async (call) => (await call).status));

async function publishWith(scope: string, { queues, allowed }: Context): Promise<unknown[]> {
  const shipping = await queues.open("shipping", { subjects: ["orders.*.paid"] });
  const limited = await (await allowed(scope)).queues();
  return [...(await rightsFor(limited.publish("orders.7.paid", 30))), (await shipping.peek()).length];
}

export const access: Behaviors = {
  "the right write does not cover a subject": {
    promised: ["denied", 0],
    run: (context) => publishWith("jobs:write:order", context),
  },
  "the right add covers a subject": {
    promised: ["allowed", 1],
    run: (context) => publishWith("queues:add:orders.", context),
  },
  "the right add does not cover cancelling, replacing or other names": {
    promised: ["allowed", "denied", "denied", "denied"],
    async run({ allowed }) {
      const tasks = await (await allowed("jobs:add:mail")).tasks();
      const id = await tasks.add("mail", 1, { id: "7" });
      return rightsFor(
        tasks.get("mail", id),
        tasks.cancel("mail", "7"),
        tasks.add("mail", 2, { id: "7", replace: true }),
        tasks.add("bill", 1),
      );
    },
  },
  "a scope ends at its prefix, and write includes read": {
    promised: ["allowed", "allowed", "denied", "denied", "denied"],
    async run({ allowed }) {
      const store = await (await allowed("store:write:a/", "store:read:b/")).store();
      return rightsFor(
        store.get("a/1"),
        store.get("b/1"),
        store.put("b/1", ""),
        store.get("c/1"),
        store.delete({}),
      );
    },
  },
  "a token for locks reaches neither other locks nor tokens": {
    promised: ["allowed", "denied", "denied"],
    async run({ allowed }) {
      const client = await allowed("locks:write:import");
      const locks = await client.coordination();
      return rightsFor(
        locks.withLock("import", () => {}),
        locks.withLock("export", () => {}),
        client.tokens.create({ name: "more", scopes: ["all"] }),
      );
    },
  },
  "a revoked token is refused": {
    promised: [404, 403, 401, 401, "denied"],
    async run({ cluster, connect, http }) {
      const { token } = await cluster.tokens.create({ name: "web", scopes: ["store:read"] });
      const headers = { authorization: `Bearer ${token}` };
      const use = (): Promise<number[]> =>
        statusesOf(http("GET", "/kv/a", undefined, headers), http("PUT", "/kv/a", "1", headers));
      const before = await use();
      await cluster.tokens.revoke("web");
      return [...before, ...(await use()), ...(await rightsFor(connect(token)))];
    },
  },
  "HTTP accepts a long decimal": {
    promised: [201],
    run: ({ http }) => statusesOf(http("POST", "/jobs/mail", '{"share":33.3333333333333333}')),
  },
  "HTTP refuses an integer that would be rounded": {
    promised: [400],
    run: ({ http }) => statusesOf(http("POST", "/jobs/mail", '{"nanoseconds":1767225600123456789}')),
  },
  "HTTP refuses a repeated key, an unknown parameter and a body above 1 MiB": {
    promised: [400, 400, 413],
    run: ({ http }) =>
      statusesOf(
        http("POST", "/jobs/mail", '{"a":1,"a":2}'),
        http("POST", "/jobs/mail?color=red", "1"),
        http("POST", "/jobs/mail", JSON.stringify("x".repeat(2 ** 20))),
      ),
  },
  "a repeated request with an Idempotency-Key adds nothing": {
    promised: 2,
    async run({ http, tasks }) {
      for (const key of "aab") await http("POST", "/jobs/mail", "1", { "idempotency-key": key });
      return (await tasks.counts("mail")).waiting;
    },
  },
  "If-Match protects a key that has changed": {
    promised: [412, "2"],
    async run({ http, store }) {
      await store.put("a", "1");
      const headers = { "if-match": (await http("GET", "/kv/a")).headers.get("etag")! };
      await http("PUT", "/kv/a", "2", headers);
      return [(await http("PUT", "/kv/a", "3", headers)).status, (await store.get("a"))?.value];
    },
  },
};
