import { copyFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { openGuide, stopsCleanly } from "./guide.ts";

const page = "docs/start/three-machines.md";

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

test("three machines: hosts with their own keys form a majority", async (t) => {
  const guide = await openGuide(t, page, ["10.0.0.1:7101", "10.0.0.2:7101", "10.0.0.3:7101"]);
  const ids = ["n1", "n2", "n3"];
  const machine = (id: string) => join(guide.folder, id);
  const list = join(guide.folder, "nodes.json");
  for (const id of ids) {
    await mkdir(machine(id));
    const keys = guide.run("node ../keys.mjs", machine(id));
    t.is(await keys.exited, 0, keys.output);
    const text = await readFile(list, "utf8");
    await writeFile(list, text.split(`PUBLIC KEY OF ${id}`).join(keys.output.split("\n")[0]));
  }
  for (const id of ids) await copyFile(list, join(machine(id), "nodes.json"));

  const members = ["n1", "n2"].map((id) => guide.run(`node ../member.mjs ${id} first`, machine(id)));
  await Promise.all(members.map((member) => member.prints("is ready")));
  await stopsCleanly(t, members[0]!);
  await guide.run("node ../member.mjs n1", machine("n1")).prints("is ready");
});
