import { interruptCall, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { openBft } from "../../src/node/create-bft.ts";

/** Four members with a list of lines. */
async function open(seed) {
  const world = new World({
    seed,
    nodes: 4,
    start: (host, ids) => {
      const options = {
        group: "notes",
        validators: ids.map((id) => ({ id, publicKey: FakeSignatures.keyOf(id) })),
        privateKey: "quick",
        stateMachine: stateMachine({
          initial: { lines: [] },
          apply: (state, line) => state.lines.push(line),
          query: (state) => state.lines,
        }),
      };
      return openBft(host, options, new FakeSignatures(host.id));
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 10_000);
  return world;
}

const left = (member) => {
  const { pending_proposals, pending_reads, pending_bytes } = member.metrics();
  return { pending_proposals, pending_reads, pending_bytes };
};

/** `barrier` works like `read`, and `openSession` like `propose`, so one kind of interruption is enough. */
const quick = ["abort"];

const calls = {
  propose: { call: (member, wait) => member.propose("x", wait) },
  read: {
    prepare: (member) => member.propose("read"),
    call: async (member, wait) => {
      if ((await member.read(null, wait)).at(-1) !== "read") throw new Error("the read is stale");
    },
  },
  barrier: { interruptions: quick, call: (member, wait) => member.barrier(wait) },
  openSession: { interruptions: quick, call: (member, wait) => member.openSession(wait) },
  "a session's propose": {
    prepare: (member) => member.openSession(),
    call: (_, wait, session) => session.propose("x", wait),
  },
};
for (const [name, call] of Object.entries(calls))
  test(`an interrupted call of ${name} leaves nothing behind [slow]`, async (t) => {
    const failed = await interruptCall(await open(name), { at: "n1", left, settleMs: 200, ...call });
    t.true(failed > 1, `${failed}`);
  });

test("a closed member leaves no metrics on its host", async (t) => {
  const world = await open(1);
  const names = () => Object.keys(world.host("n1").metrics()).filter((name) => name.includes("bft"));
  t.true(names().length > 0);
  world.on("n1", (member) => member[Symbol.asyncDispose]());
  await world.runFor(100);
  t.deepEqual(names(), []);
});
