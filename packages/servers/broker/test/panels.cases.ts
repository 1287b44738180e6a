import { createConsole } from "@coterie/console";
import test from "ava";
import { brokerPanels } from "../src/panels.ts";
import { Brokers, Client } from "./support/brokers.ts";

test.serial(
  "the console shows queues, messages, exchanges and connections, and moves and purges",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const broker = brokers.nodes[0]!;
    await using client = await Client.connect(broker.address);
    for (const name of ["jobs", "later"]) await client.channel.assertQueue(name);
    await client.channel.bindQueue("jobs", "amq.topic", "orders.*");
    await client.put("jobs", "<b>first</b>");
    const panels = brokerPanels(broker);
    const { fetch } = createConsole({ panels, authorize: () => "read" });
    const page = async (query: string) => (await fetch(new Request(`http://host/?${query}`))).text();
    t.regex(await page(""), /Ready messages<\/span>\s*<strong>1</);
    t.regex(await page("panel=Broker queues"), /within=jobs/);
    t.regex(await page("panel=Broker messages&within=jobs"), /&lt;b&gt;first/);
    t.regex(await page("panel=Broker exchanges"), /orders\.\* → jobs/);
    t.regex(await page("panel=Broker connections"), /guest/);
    const [move, purge] = panels[0]!.actions!;
    const context = { value: "later", within: "", revisions: new Map(), user: "" };
    const { signal } = new AbortController();
    t.is(await move!.run(['["jobs","/"]'], signal, context), "1 message was moved to later.");
    t.is(await purge!.run(['["later","/"]'], signal, context), "1 message was deleted.");
  },
);
