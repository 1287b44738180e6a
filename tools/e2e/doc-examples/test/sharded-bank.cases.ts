import { join } from "node:path";
import { pathToFileURL } from "node:url";
import test from "ava";
import { openGuide } from "./guide.ts";

const page = "docs/guides/sharded-bank.md";
const ports = ["7401", "7402", "7403", "7404", "8401", "8402", "8403", "8404"];

test("sharded bank: it answers as printed while nodes are killed and removed", async (t) => {
  const guide = await openGuide(t, page, ports);
  const nodes = guide.commands(/^node serve\.ts/).map((command) => guide.run(command));
  await Promise.all(nodes.map((node) => node.prints("is listening")));
  async function curl(...lines: string[]): Promise<void> {
    for (const line of lines) {
      const [, method = "GET", address, expected] = /^curl (?:-X (\w+) )?(\S+) # (.+)$/.exec(line)!;
      const response = await fetch(`http://${address}`, { method });
      t.is((await response.text()).trim(), expected!);
    }
  }
  const lines = guide.commands(/^curl /);
  await curl(...lines.slice(0, 3));
  await nodes[0]!.stop("SIGKILL");
  await curl(...lines.slice(3, 5));
  await nodes[1]!.stop("SIGKILL");
  await curl(...lines.slice(5));
  const status = await fetch(guide.local("http://127.0.0.1:8403/status"));
  t.regex(await status.text(), /accounts\.11 +n[34] +n2 \(unknown\), n3.*, n4/);
});

test("sharded bank: prepared debits reserve their money, and prepared credits cannot be spent", async (t) => {
  const guide = await openGuide(t, page, ports);
  const { accounts } = await import(pathToFileURL(join(guide.folder, "accounts.ts")).href);
  const check = (amount: number, ...prepared: number[]) =>
    accounts.definition.check(
      new Map(),
      { account: "ada", amount },
      prepared.map((other) => ({ account: "ada", amount: other })),
    );
  t.is(check(-40, -60), undefined);
  t.truthy(check(-41, -60));
  t.truthy(check(-101, 50));
});
