import test from "ava";
import { openGuide, stopsCleanly } from "./guide.ts";

const page = "docs/services/three-machines.md";

test("three machines: a message written through one node survives that node", async (t) => {
  const guide = await openGuide(t, page, ["7201", "7202", "7203", "3001", "3002", "3003"]);
  const nodes = guide.commands(/ server\.mjs$/).map((command) => guide.run(command));
  await Promise.all(nodes.map((node) => node.prints("is ready")));
  const answer = (address: string, init?: RequestInit) =>
    guide.until(async () => {
      const response = await fetch(guide.local(`http://127.0.0.1:${address}`), init);
      const text = await response.text();
      return response.ok && text;
    });

  t.is(await answer("3001", { method: "PUT", body: "hello" }), "hello\n");
  await stopsCleanly(t, nodes[0]!);
  t.is(await answer("3002"), "hello\n");
  t.is(await answer("3003", { method: "PUT", body: "again" }), "again\n");
  t.is(await answer("3002/ready"), "ready\n");
});
