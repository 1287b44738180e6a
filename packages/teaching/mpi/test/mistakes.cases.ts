// These tests are serial, because all tests of a process share its warnings.
import { divertWarnings } from "@coterie/node-kit";
import test from "ava";
import { results } from "../simulation/program.ts";
import { sum } from "../src/index.ts";

/** Runs a program on two processes. Returns the result of rank 0, and the warnings. */
async function outcomeOf(program: Parameters<typeof results>[1]): Promise<[unknown, string[]]> {
  const warnings: string[] = [];
  const restore = divertWarnings((text) => warnings.push(text));
  const [result] = await results({ size: 2 }, program).finally(restore);
  return [result, warnings];
}

test.serial("correct calls cause no warning", async (t) => {
  const outcome = await outcomeOf(async (comm) => {
    const source = 1 - comm.rank;
    const message = await comm.sendrecv(1, source, { source, tag: 2, sendTag: 2, bytesMax: 99 });
    await comm.send(2, source, 2, { timeoutMs: 1_000 });
    await comm.probe(message);
    return (await comm.split(0)).allreduce((await comm.recv<number>(message)).data, sum);
  });
  t.deepEqual(outcome, [4, []]);
});

const mistakes: [RegExp, Parameters<typeof results>[1]][] = [
  [/^recv .*recv\({ source, tag }\)/, (comm) => comm.recv(1, 0)],
  [/^irecv .*buffer/, (comm) => comm.irecv(new Uint8Array(8), 1, 0).wait()],
  [/^probe .*positional/, (comm) => comm.probe(1, 0)],
  [/^iprobe .*positional/, (comm) => comm.iprobe(1)],
  [/^sendrecv .*sendrecv\(data, to, {/, (comm) => comm.sendrecv("x", 1, 1, 0)],
  [/^recv has no option "from".*source/, (comm) => comm.recv({ from: 1 })],
  [/pass { timeoutMs }/, (comm) => comm.send("x", 1, 0, 5_000)],
  [/no option "timeout"/, (comm) => comm.probe({}, { timeout: 5_000 })],
];
for (const [warning, call] of mistakes)
  test.serial(`an ignored argument causes one warning, and the call still works: ${warning}`, async (t) => {
    const [, warnings] = await outcomeOf(async (comm, world) => {
      for (let i = 0; i < 2; i++) await (comm.rank === 0 ? call(comm, world) : comm.send(i, 0));
    });
    t.is(warnings.length, 1);
    t.regex(warnings[0], warning);
  });

test.serial(
  "a combine that returns a promise causes a warning, and two processes still get the result",
  async (t) => {
    const [result, warnings] = await outcomeOf(async (comm) => [
      await comm.reduce(1, async (a, b) => a + b),
      await comm.allreduce(2, (a, b) => Promise.resolve(a + b)),
      await (await comm.split(comm.rank)).scan(3, async (a, b) => a + b),
    ]);
    t.deepEqual(result, [2, 4, 3]);
    t.deepEqual(
      warnings.map((text) => /^(\w+) does not await .* combine/.exec(text)?.[1]),
      ["reduce", "allreduce", "scan"],
    );
  },
);

test.serial("split warns of an object as its color", async (t) => {
  const [, warnings] = await outcomeOf((comm) => comm.split({ color: 0 }));
  t.regex(warnings.join(), /split\(color, key\)/);
});
