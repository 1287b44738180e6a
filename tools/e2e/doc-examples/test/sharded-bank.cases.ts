import { join } from "node:path";
import { pathToFileURL } from "node:url";
import test from "ava";
import { openGuide } from "./guide.ts";

const page = "docs/guides/sharded-bank.md";
const ports = ["7401", "7402", "7403", "7404", "8401", "8402", "8403", "8404"];

test("sharded bank: it answers as printed while nodes are killed and a shard moves", async (t) => {
  const guide = await openGuide(t, page, ports);
  const commands = guide.commands(/^node serve\.ts/);
  const nodes = commands.map((command) => guide.run(command));
  await Promise.all(nodes.map((node) => node.prints("is listening")));
  async function curl(line: string): Promise<void> {
    const [, method = "GET", address, expected] = /^curl (?:-X (\w+) )?(\S+) # (.+)$/.exec(line)!;
    // While a shard has no leader, calls fail and transfers abort. The guide tells the reader to repeat them.
    const answer = await guide.until(async () => {
      const response = await fetch(`http://${address}`, { method });
      const text = (await response.text()).trim();
      return text === expected || (response.ok && !text.startsWith("aborted")) ? text : undefined;
    });
    t.is(answer, expected!);
  }
  const [first, overdraft, second, move, ...rest] = guide.commands(/^curl /);
  await curl(first!);
  await curl(overdraft!);
  await nodes[0]!.stop("SIGKILL");
  await curl(second!);
  await curl(move!);
  await guide.run(commands[0]!).prints("is listening");
  await nodes[1]!.stop("SIGKILL");
  for (const line of rest) await curl(line);
});

test("sharded bank: a shard reserves money, and ignores repeated and late commands", async (t) => {
  const guide = await openGuide(t, page, ports);
  const { accounts } = await import(pathToFileURL(join(guide.folder, "accounts.ts")).href);
  const shard = accounts();
  let index = 0;
  const apply = (op: string, id: string, amount = -40): boolean =>
    shard.apply({ op, id, changes: [{ account: "ada", amount }] }, { index: ++index, time: index });

  apply("abort", "overtaken");
  t.false(apply("prepare", "overtaken"));
  t.deepEqual(
    ["a", "b", "a", "c"].map((id) => apply("prepare", id)),
    [true, true, true, false],
  );
  t.false(apply("prepare", "a", 40));
  t.is(shard.query("ada"), 100);
  apply("abort", "b");
  for (const op of ["commit", "commit", "prepare", "commit", "abort"]) apply(op, "a");
  t.is(shard.query("ada"), 60);
  t.deepEqual(shard.query(null), []);
});

test("sharded bank: a shard refuses equal changes of one transaction through a second node", async (t) => {
  const guide = await openGuide(t, page, ports);
  const load = (file: string) => import(pathToFileURL(join(guide.folder, file)).href);
  const machine = (await load("accounts.ts")).accounts();
  const { participantOf } = await load("participant.ts");
  let index = 0;
  const shard = { propose: (command: unknown) => machine.apply(command, { index: ++index, time: index }) };
  const [first, second] = ["n1", "n2"].map((node) => participantOf(shard, node));
  for (const one of [first, second]) await one.perform("a", { account: "ada", amount: -10 });
  t.is(await first.prepare("a"), "yes");
  await t.throwsAsync(second.prepare("a"));
});
