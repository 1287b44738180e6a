import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaft, DivergedError, MembersBehindError, type Raft } from "../../src/index.ts";

type Command = { readonly add: number } | { readonly multiply: number };
type Member = Raft<Command, number, null, number>;

/** A sum that later versions can also multiply. `error` is added by a state machine with a bug. */
function sums(version: number, error = () => 0) {
  return stateMachine({
    initial: { total: 0 },
    version,
    versionOf: (command: Command) => ("multiply" in command ? 1 : 0),
    apply: (state, command: Command) => {
      if ("add" in command) state.total += command.add + error();
      else if (version >= 1) state.total *= command.multiply;
      return state.total;
    },
    query: (state, _: null) => state.total,
    digest: (state) => state.total,
  });
}

function group(machineOf: (id: string) => ReturnType<typeof sums>): World<Member> {
  return new World<Member>({
    seed: 1,
    nodes: 3,
    start: (host, voters) =>
      createRaft(host, {
        ...smallJournal,
        group: "sums",
        voters,
        stateMachine: machineOf(host.id),
        digestEntries: 8,
      }),
  });
}

const up = (world: World<Member>) =>
  world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);

async function ask<Answer>(world: World<Member>, call: () => Promise<Answer>): Promise<Answer | Error> {
  let done: { readonly answer: Answer | Error } | undefined;
  call().then(
    (answer) => {
      done = { answer };
    },
    (error: Error) => {
      done = { answer: error };
    },
  );
  await world.until(() => done !== undefined, 30_000);
  return done!.answer;
}

test("a new kind of command waits until every member can apply it, and members are not asked again for later ones", async (t) => {
  let versionOfLast = 0;
  const world = group((id) => sums(id === "n3" ? versionOfLast : 1));
  await up(world);
  const first = (): Member => world.node("n1")!;
  t.is(await ask(world, () => first().propose({ add: 3 })), 3);
  const refused = await ask(world, () => first().propose({ multiply: 2 }, { timeoutMs: 2_000 }));
  t.true(refused instanceof MembersBehindError);
  t.like(refused, { members: ["n3"], mayCommit: false, code: "RAFT_MEMBERS_BEHIND" });
  versionOfLast = 1;
  world.crash("n3");
  world.start("n3");
  await up(world);
  t.is(await ask(world, () => first().propose({ multiply: 2 }, { timeoutMs: 8_000 })), 6);
  // The new version is in the log now, so a member that is down does not delay the others.
  world.crash("n3");
  t.is(await ask(world, () => first().propose({ multiply: 2 }, { timeoutMs: 8_000 })), 12);
});

/** Writes on n1 until the members have compared their digests again. */
async function compareAgain(world: World<Member>): Promise<void> {
  for (let i = 0; i < 8; i++) await ask(world, () => world.node("n1")!.propose({ add: 1 }));
  await world.runFor(2_000);
}

for (const role of ["leader", "follower"] as const)
  test(`a ${role} whose state differs from that of most members fetches their state, and keeps running`, async (t) => {
    const errors = new Map<string, number>();
    const world = group((id) => sums(0, () => errors.get(id) ?? 0));
    await up(world);
    await ask(world, () => world.node("n1")!.propose({ add: 0 }));
    const leader = world.node(world.node("n1")!.status().leader!)!;
    await ask(world, () => leader.transferLeadership(role === "leader" ? "n3" : "n2"));
    await ask(world, () => world.node("n3")!.barrier());
    const member = world.node("n3")!;
    t.is(member.status().role, role);
    let during: Promise<unknown> | undefined;
    member.on("diverged", () => {
      queueMicrotask(() => {
        if (member.status().isRepairing) during ??= member.read(null, { consistency: "stale" });
      });
    });
    errors.set("n3", 1_000);
    t.is(await ask(world, () => member.propose({ add: 1 })), 1_001);
    errors.clear();
    await compareAgain(world);
    t.true(((await during) as number) < 10, "a read waits for the repair");
    t.is(member.metrics().restored_total, 1);
    t.is(member.status().role, "follower");
    t.is(
      await ask(world, () => member.propose({ add: 0 })),
      await ask(world, () => world.node("n1")!.read(null)),
    );
    // The member's own snapshot is the good one now.
    world.crash("n3");
    world.start("n3");
    await up(world);
    t.true(((await ask(world, () => world.node("n3")!.read(null))) as number) < 10);
  });

test("a member that diverges again and again refuses calls but votes", async (t) => {
  const world = group((id) => sums(0, () => (id === "n3" ? 1 : 0)));
  await up(world);
  const member = world.node("n3")!;
  for (let i = 0; i < 10 && !member.status().isDiverged; i++) await compareAgain(world);
  const refusal = await ask(world, () => member.propose({ add: 1 }));
  t.true(refusal instanceof DivergedError);
  t.regex((refusal as Error).message, /group sums on n3 differs from that of .*three times within an hour/);
  t.is(member.metrics().restored_total, 3);
  world.crash("n2");
  t.is(typeof (await ask(world, () => world.node("n1")!.propose({ add: 1 }))), "number");
});
