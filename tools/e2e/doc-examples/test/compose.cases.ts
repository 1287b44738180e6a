import { existsSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { openGuide } from "./guide.ts";

const page = "docs/guides/compose.md";
const ports = ["7301", "7302", "7303", "8301", "8302", "8303"];

test("compose: the store answers as printed while a node is killed and started again", async (t) => {
  const guide = await openGuide(t, page, ports);
  const commands = guide.commands(/^node serve\.ts/);
  const nodes = commands.map((command) => guide.run(command));
  await Promise.all(nodes.map((node) => node.prints("is listening")));
  async function curl(line: string): Promise<void> {
    const [, method = "GET", address, expected] = /^curl (?:-X (\w+) )?(\S+) # (.+)$/.exec(line)!;
    // On a busy machine, a node may answer with a timeout. All of these requests can be repeated.
    const response = await guide.until(async () => {
      const response = await fetch(`http://${address}`, { method });
      return response.ok ? response : undefined;
    });
    t.is((await response.text()).trim(), expected!);
  }
  const [milk, tea, removal, read] = guide.commands(/^curl /);
  await curl(milk!);
  await curl(tea!);
  await nodes[0]!.stop("SIGKILL");
  await curl(removal!);
  await guide.run(commands[0]!).prints("is listening");
  await curl(read!);
});

test("compose: the simulation passes, and finds the printed stale read with quorums of one", async (t) => {
  const guide = await openGuide(t, page, ports);
  const passing = guide.run("node simulate.ts");
  t.is(await passing.exited, 0, passing.output);
  const failing = guide.run(guide.commands(/^node simulate\.ts/)[0]!);
  t.is(await failing.exited, 1, failing.output);
  // The numbers depend on every message of the run, and may change with the packages.
  const form = (text: string): string => text.replaceAll(/\d+/g, "0");
  const printed = guide.blocks.find(({ language }) => language === "text")!.code;
  t.true(form(failing.output).includes(form(printed)), failing.output);
  t.true(existsSync(join(guide.folder, "failure.html")));
});
