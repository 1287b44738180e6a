import { calmRaft } from "@coterie/raft/test/calm-raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createCoordination } from "../../src/index.ts";

/** Three members, and `n4`, which has no vote. */
async function open(seed) {
  const voters = ["n1", "n2", "n3"];
  const world = new World({
    seed,
    nodes: 4,
    start: (host) =>
      createCoordination(host, {
        log: calmRaft,
        voters,
        votes: voters.includes(host.id),
        leaseMs: 3_000,
      }),
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  return world;
}

/** Everything that must not grow while calls fail. */
async function left({ files, log }) {
  // The renewal of the session may be pending, but ends soon.
  while (log.metrics().pending_proposals > 0) await log.barrier();
  const { pending_reads, pending_bytes } = log.metrics();
  const namesIn = async (folder) => (await files.list(folder)).names;
  return {
    pending: [pending_reads, pending_bytes],
    services: await namesIn("/services/web"),
    barrier: await namesIn("/barriers/start"),
  };
}

/** Resolves once the work begins. The release of the lock does not wait for the caller. */
const acquire = (begin) => new Promise((resolve, reject) => begin(resolve).catch(reject));

const calls = {
  lock: (node, wait) => acquire((work) => node.withLock("lock", work, wait)),
  transaction: ({ files }, wait) =>
    files.transaction(
      [
        { path: "/x", content: "x" },
        { path: "/up", content: "", ephemeral: true },
      ],
      wait,
    ),
  registration: async ({ names }, wait) => {
    const entry = await names.register("web", "here", wait);
    entry[Symbol.asyncDispose]().catch(() => {});
  },
  /** Too few nodes reach it. */
  barrier: async (node, wait) => {
    const tooFew = node.barrier("start", 2, { ...wait, timeoutMs: Math.min(wait.timeoutMs, 50) });
    await tooFew.catch((error) => {
      if (error.code !== "COTERIE_TIMEOUT") throw error;
    });
  },
};
const onMembers = {
  ...calls,
  read: ({ files }, wait) => files.read("/x", wait),
  search: ({ names }, wait) => names.find("web", wait),
};

const interrupted = test.macro(async (t, at, call) => {
  const world = await open(1);
  // A file that was written while the node was disconnected is removed after a second.
  const settleMs = call === calls.barrier || at === "n4" ? 1_100 : 200;
  // The calls on a node without a vote differ only in their connection.
  const interruptions = at === "n4" ? ["disconnect"] : undefined;
  t.true((await interruptCall(world, { at, call, left, settleMs, interruptions })) > 0);
  t.deepEqual(world.failures, []);
});

for (const [name, call] of Object.entries(onMembers))
  test(`an interrupted ${name} leaves nothing behind on a member`, interrupted, "n1", call);
for (const name of ["lock", "registration"])
  test(
    `an interrupted ${name} leaves nothing behind on a node without a vote`,
    interrupted,
    "n4",
    calls[name],
  );
