import type { GroupClient } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { z } from "zod";
import { connect } from "../../src/clients/client/index.ts";
import { serveClients } from "../../src/clients/server/index.ts";

declare const host: Host;
declare const bank: GroupClient<{ amount: number; note: string }, number, string, bigint, Date>;
declare const names: GroupClient<string, boolean, null, string[], never>;
const command = z.object({ amount: z.int(), note: z.string().default("") });
const common = { listen: 0, tokens: [] };

const server = await serveClients(host, {
  ...common,
  groups: [
    { name: "bank", group: bank, command, query: z.string() },
    { name: "names", group: names, command: z.string(), query: z.null() },
  ],
  methods: {
    measure: { input: z.string().transform((text) => text.length), run: async (length) => ({ length }) },
    key: { input: z.string(), isRepeatable: true, run: (key, { keyOf }) => keyOf(key) },
  },
});
const client = connect<typeof server>({ urls: [], token: "" });

(await client.group("bank").propose({ amount: 1 })) satisfies number;
(await client.group("bank").read("")) satisfies bigint;
(await client.group("names").read(null)) satisfies string[];
for await (const { event } of client.group("bank").changes()) event satisfies Date;
(await client.call("measure", "text")) satisfies { length: number };
// @ts-expect-error The result has its own type.
(await client.call("measure", "text")) satisfies { length: string };
// @ts-expect-error The client sends the schema's input.
await client.call("measure", 4);
// @ts-expect-error There is no such method.
await client.call("other", "");
// @ts-expect-error There is no such group.
client.group("other");
// @ts-expect-error This is a command of the other group.
await client.group("bank").propose("name");
// @ts-expect-error The node chooses the shard of a command.
await client.group("bank").propose({ amount: 1 }, { shard: 0 });
// @ts-expect-error The schema's output does not fit the group.
await serveClients(host, { ...common, groups: [{ group: bank, command: z.string(), query: z.string() }] });
// @ts-expect-error A method needs a schema.
await serveClients(host, { ...common, methods: { one: { run: () => 1 } } });

const unnamed = await serveClients(host, {
  ...common,
  groups: [{ group: bank, command, query: z.string() }],
});
(await connect<typeof unnamed>({ urls: [], token: "" }).group("bank").read("")) satisfies bigint;
await connect({ urls: [], token: "" }).call("any", 1);
