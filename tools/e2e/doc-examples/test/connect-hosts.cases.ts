import { copyFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { openGuide, stopsCleanly } from "./guide.ts";

const page = "docs/guides/connect-hosts.md";

test("connect hosts: hosts with their own keys form a majority", async (t) => {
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

  const members = ids.map((id) => guide.run(`node ../member.mjs ${id}`, machine(id)));
  await Promise.all(members.map((member) => member.prints("is ready")));
  for (const stopped of [0, 2]) await stopsCleanly(t, members[stopped]!);
  await guide.run("node ../member.mjs n1", machine("n1")).prints("is ready");
});
