import { readFileSync } from "node:fs";
import { mock } from "node:test";
import { Gateway } from "@coterie/service-kit/internal/gateway";
import { features, Link, MissingFeatures } from "@coterie/service-kit/internal/remote";
import { values } from "@coterie/state-machine";
import test from "ava";
import { defineObject, OptionError, UnsupportedError } from "../../src/index.ts";
import { callOf, pathsOf } from "../support/protocol-paths.ts";
import { clientOf, roles } from "../support/roles.ts";

const { encode } = values();

async function connected(t) {
  const spies = [mock.method(Gateway.prototype, "accept"), mock.method(Link.prototype, "call")];
  const node = await roles["a node"](t);
  const client = await clientOf(t, node);
  const [gateway, link] = spies.map((spy) => spy.mock.calls[0].this);
  mock.reset();
  return { node, client, gateway, link };
}

test.serial("a feature covers exactly what the baseline does not have", async (t) => {
  const paths = await pathsOf((await connected(t)).gateway);
  const first = readFileSync(new URL("first-protocol.txt", import.meta.url), "utf8").match(/^\w.*/gm);
  const all = new MissingFeatures();
  const covering = (path) => all.usedBy(callOf(path)[0], encode(callOf(path)));
  t.deepEqual(
    paths.filter((path) => !first.includes(path) && !covering(path)),
    [],
    "Add a feature for these paths to features.ts in @coterie/service-kit.",
  );
  t.deepEqual(
    first.filter((path) => !paths.includes(path) || covering(path)),
    [],
    "Clients and nodes of 2.0 use these paths.",
  );
});

test.serial("a node refuses a later client's fields by name, at any depth [slow]", async (t) => {
  const { client, link } = await connected(t);
  const queue = await (await client.queues()).open("mail");
  const later = 1;
  const proposal = (command) => ({ seen: 0, command: encode(command) });
  const calls = {
    "queues.propose": proposal({ type: "put", queue: "mail", messages: [{ body: encode(1), later }] }),
    "queues.lookUp": { queue: "mail", settings: { later }, seen: 0 },
    "queues.later": null,
    "store.propose": proposal({ type: "transaction", if: [], do: [{ type: "delete", keys: { later } }] }),
    "coordination.read": { seen: 0, query: { type: "revision", later } },
    "tasks.change": { action: "store", declarations: [{ later }] },
    "objects.send": { prefix: "objects/", to: "a", message: { kind: "call", later } },
    "cluster.transfer": { later },
    "http.request": { method: "GET", target: "/", headers: { later } },
  };
  for (const [method, argument] of Object.entries(calls))
    await t.throwsAsync(
      link.call(method, argument),
      { instanceOf: UnsupportedError, message: /later/ },
      method,
    );
  t.is((await queue.counts()).ready, 0);
});

test.serial("a service reports an option that its node lacks, and goes on [slow]", async (t) => {
  features.later = ["queues.propose/command/*/priority", "objects.send/message/method=later"];
  t.teardown(() => delete features.later);
  const { client, node } = await connected(t);
  const tasks = await client.tasks();
  const refusal = { code: "COTERIE_UNSUPPORTED", message: /priority/ };
  t.false((await t.throwsAsync(tasks.add("mail", 1, { priority: 1 }), refusal)).mayCommit);
  await t.throwsAsync(
    tasks.addFlow({ name: "mail", input: 1, children: [{ name: "mail", input: 1, priority: 1 }] }),
    refusal,
  );
  await tasks.add("mail", { priority: 1 });
  t.is((await (await client.queues()).existing("mail").counts()).ready, 1);

  const thing = defineObject({ initial: {}, methods: { later() {} } });
  await node.objects({ thing });
  const objects = await client.objects({ thing }, { runs: false });
  await t.throwsAsync(objects.get("thing", "a").later(), {
    instanceOf: OptionError,
    message: /know method=later/,
  });
});
