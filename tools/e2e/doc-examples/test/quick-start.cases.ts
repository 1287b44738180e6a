import test from "ava";
import { blocksOf } from "../src/blocks.ts";
import { openGuide, type Terminal } from "./guide.ts";

const page = "docs/start/quick-start.md";

const countsOf = ({ output }: Terminal): number[] =>
  Array.from(output.matchAll(/^count (\d+)\n/gm), ([, count]) => Number(count));

test("quick start: the README has the same steps, which install what the program imports", (t) => {
  const steps = blocksOf(page).map(({ code }) => code);
  const [install, program] = steps;
  t.deepEqual(
    blocksOf("README.md")
      .slice(0, steps.length)
      .map(({ code }) => code),
    steps,
  );
  const imported = Array.from(program!.matchAll(/"@coterie\/(.+)"/g), ([, name]) => name);
  t.true(install!.includes(`coterie-{${imported.join(",")}}-`));
});

test("quick start: three processes find each other, share a count, and survive the kill of each", async (t) => {
  const guide = await openGuide(t, page, ["7101", "7102", "7103"]);
  const commands = guide.commands(/^node counter\.mjs /);
  const ids = commands.map((command) => command.split(" ")[2]!);
  t.is(ids.length, 3);
  const nodes = commands.map((command) => guide.run(command));
  const all = [...nodes];
  const countOn = async (running: readonly Terminal[]): Promise<void> => {
    // A count that was committed before a kill may be printed after it, so wait for two more.
    const before = running.map((node) => countsOf(node).length);
    await guide.until(() => running.every((node, index) => countsOf(node).length >= before[index]! + 2));
  };

  for (const [index, node] of nodes.entries())
    for (const id of ids.toSpliced(index, 1)) await node.prints(`found ${id}`);
  await countOn(nodes);
  for (const [index, command] of commands.entries()) {
    await nodes[index]!.stop("SIGKILL");
    await countOn(nodes.toSpliced(index, 1));
    nodes[index] = guide.run(command);
    all.push(nodes[index]);
    await countOn([nodes[index]]);
  }
  const counts = all.flatMap(countsOf);
  t.is(new Set(counts).size, counts.length, "A count was printed twice.");
});
