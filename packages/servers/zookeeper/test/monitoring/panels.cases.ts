import { createConsole } from "@coterie/console";
import test from "ava";
import { zooKeeperPanels } from "../../src/panels.ts";
import { Client } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";

test.serial("the console shows nodes by path, and ends a session", async (t) => {
  await using ensemble = await Ensemble.start(1);
  await using client = await Client.connect(ensemble.addresses[0]!);
  await client.create("/locks");
  await client.create("/locks/mine", "<b>data</b>", 1);
  const panels = zooKeeperPanels(ensemble.server(0));
  const { fetch } = createConsole({ panels, authorize: () => "write" });
  const page = async (query: string) => (await fetch(new Request(`http://host/?${query}`))).text();
  t.regex(await page(""), /All is well.*Sessions<\/span>\s*<strong>1</s);
  t.regex(await page("panel=ZooKeeper nodes"), /within=%2Flocks/);
  t.regex(await page("panel=ZooKeeper nodes&within=/locks"), /mine.*ephemeral.*&lt;b&gt;data/);
  const [, id] = /data-key="&quot;(\d+)&quot;".*\/locks\/mine/s.exec(await page("panel=ZooKeeper sessions"))!;
  const context = { value: "", within: "", revisions: new Map(), user: "" };
  t.is(
    await panels[1]!.actions![0]!.run([id!], new AbortController().signal, context),
    "1 session was ended.",
  );
  t.regex(await page("panel=ZooKeeper nodes&within=/locks"), /no children/);
});
