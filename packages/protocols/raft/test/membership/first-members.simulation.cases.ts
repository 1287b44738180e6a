import type { RegistersMember as Member } from "@coterie/consensus-suites";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, FirstMembersError, type RaftOptions } from "../../src/index.ts";

type First = Pick<
  RaftOptions<Command, boolean, string, number | null>,
  "voters" | "witness" | "commitQuorum"
>;

const three = ["n1", "n2", "n3"];

/** Nodes with their own settings for the first members: all three, unless `first` has others for a node. */
class Group {
  readonly world: World<Member>;
  readonly warnings: string[] = [];
  readonly disagreements: { readonly at: string; readonly member: string }[] = [];

  constructor(nodes: number, first: Record<string, Partial<First>>) {
    this.world = new World<Member>({
      seed: 1,
      nodes,
      start: async (host) => {
        host.warn = (text) => this.warnings.push(`${host.id}: ${text}`);
        const member = await createRaft<Command, boolean, string, number | null>(host, {
          group: "registers",
          voters: three.includes(host.id) ? three : [],
          ...first[host.id],
          stateMachine: new Registers(),
          snapshotEntries: 20,
          trailingEntries: 5,
          journalSegmentBytes: 32_768,
          commandBytesMax: 1_024,
        });
        member.on("disagreement", (event) => this.disagreements.push({ at: host.id, member: event.member }));
        return member;
      },
    });
  }

  leads(id: string): boolean {
    return this.world.node(id)?.status().role === "leader";
  }

  async lead(ids: readonly string[] = this.world.ids): Promise<string> {
    await this.world.until(() => ids.some((id) => this.leads(id)), 20_000);
    return ids.find((id) => this.leads(id))!;
  }

  async ask<Answer>(id: string, call: (member: Member) => Promise<Answer>): Promise<Answer> {
    let done: { answer: Answer } | { error: unknown } | undefined;
    call(this.world.node(id)!).then(
      (answer) => {
        done = { answer };
      },
      (error: unknown) => {
        done = { error };
      },
    );
    await this.world.until(() => done !== undefined, 30_000);
    if (done === undefined) throw new Error(`${id} does not answer`);
    if ("error" in done) throw done.error;
    return done.answer;
  }

  async put(id: string, count: number): Promise<void> {
    for (let value = 1; value <= count; value++)
      await this.ask(id, (member) => member.propose({ key: `k${value}`, value }));
  }

  /** The nodes that have stopped, each with its error. */
  get stopped(): Record<string, unknown> {
    return Object.fromEntries(this.world.failures.map(({ node, error }) => [node, error]));
  }
}

const wrong: Record<string, Partial<First>> = {
  "short of one voter": { voters: ["n1", "n2"] },
  "one voter too many": { voters: [...three, "n4"] },
  "right, but the commit quorum is not,": { commitQuorum: 1 },
  "right, but one of them as a witness,": { witness: "n3" },
  "right, but itself as a witness,": { witness: "n1" },
};

for (const [what, first] of Object.entries(wrong))
  test(`a node whose first members are ${what} stops with an error, and the others wait until it is corrected`, async (t) => {
    const options = { n1: first };
    const group = new Group(3, options);
    await group.world.until(() => group.world.failures.length > 0, 20_000);
    const { n1: error, ...others } = group.stopped;
    t.deepEqual(others, {});
    t.true(error instanceof FirstMembersError, `${error}`);
    const { here, there, message } = error as FirstMembersError;
    t.is(there, "n1, n2, n3");
    t.not(here, there);
    t.true(message.includes(here) && message.includes(there));
    await group.world.runFor(11_000);
    // n1 stops once the refusals rule out its election. By then it may not have answered the others, or reached both.
    t.true(group.disagreements.some(({ at, member }) => at !== "n1" && member === "n1"));
    for (const id of ["n2", "n3"]) {
      t.false(group.leads(id));
      t.regex(
        group.warnings.join("\n"),
        new RegExp(`^${id}: .*(n1 has other voters|no answer from n1:)`, "m"),
      );
    }
    options.n1 = {};
    if (first.witness === "n1") group.world.wipe("n1");
    group.world.start("n1");
    await group.put(await group.lead(), 3);
    t.is(group.world.failures.length, 1);
  });

test("nodes that were given more voters than the group with the data has do not begin a second group", async (t) => {
  const first: Record<string, Partial<First>> = { n1: { voters: ["n1"] } };
  const group = new Group(3, first);
  const { world } = group;
  for (const id of ["n2", "n3"]) {
    world.crash(id);
    world.wipe(id);
  }
  await group.lead(["n1"]);
  await group.put("n1", 3);
  // The settings list three voters now. The node with the data starts a moment later than the others.
  first.n1 = {};
  world.crash("n1");
  world.start("n2");
  world.start("n3");
  await world.runFor(1_500);
  world.start("n1");
  await world.until(() => world.failures.length === 2, 20_000);
  t.deepEqual(Object.keys(group.stopped).sort(), ["n2", "n3"]);
  t.regex(String(group.stopped.n2), /voters: \[\], and call addVoter/);
  t.is(await group.ask("n1", (member) => member.read("k3")), 3);

  // This is what the error advises.
  first.n2 = first.n3 = { voters: [] };
  for (const id of ["n2", "n3"]) {
    world.wipe(id);
    world.start(id);
    await group.ask("n1", (member) => member.addLearner(id));
    await group.ask("n1", (member) => member.promote(id));
  }
  // Once the group has data, the same settings on all nodes are harmless.
  first.n2 = first.n3 = {};
  for (const id of world.ids) world.crash(id);
  for (const id of ["n2", "n3"]) world.start(id);
  t.is(await group.ask(await group.lead(), (member) => member.read("k3")), 3);
});

test("if two members disagree, the one that cannot be elected stops, and the other reports why it waits", async (t) => {
  const group = new Group(2, { n1: { voters: ["n1", "n2"] }, n2: { voters: ["n1", "n2", "n3"] } });
  await group.world.runFor(20_000);
  t.deepEqual(Object.keys(group.stopped), ["n1"]);
  t.true(group.stopped.n1 instanceof FirstMembersError);
  t.false(group.leads("n2"));
  t.true(group.disagreements.some(({ at, member }) => at === "n2" && member === "n1"));
});

test("if two members disagree and the absent voters could elect either, both wait and name the other", async (t) => {
  const group = new Group(2, { n1: { voters: [...three, "n4"] } });
  await group.world.runFor(11_000);
  t.deepEqual(group.stopped, {});
  t.regex(group.warnings.join("\n"), /^n1: .*n2 has other voters/m);
  t.regex(group.warnings.join("\n"), /^n2: .*n1 has other voters/m);
});

test("members that joined later learn the first members from the log or a snapshot, and know them after a restart", async (t) => {
  for (const entries of [0, 60]) {
    const group = new Group(5, { n5: { voters: ["n5"] } });
    const { world } = group;
    await world.until(() => group.leads("n5"), 20_000);
    const leader = await group.lead(three);
    await group.put(leader, entries);
    await group.ask(leader, (member) => member.addLearner("n4"));
    await group.ask(leader, (member) => member.promote("n4"));
    t.is(world.node("n4")!.metrics().restored_total, entries > 20 ? 1 : 0);
    world.crash("n4");
    world.start("n4");
    await group.put(leader, 1);
    await world.runFor(1_000);
    await group.ask(leader, (member) => member.transferLeadership("n4"));
    await world.until(() => group.leads("n4"), 5_000);
    t.deepEqual(world.failures, [], "no member has heard from n5 yet");
    await group.put("n4", 1);
    const told = [];
    world.node("n5").on("disagreement", (event) => told.push(event));
    await group.ask("n4", (member) => member.addLearner("n5"));
    await world.runFor(1_000);
    t.like(told[0], { there: "n1, n2, n3", stops: false });
    await group.put("n4", 1);
  }
});

for (const [name, began, other] of [
  ["witness", "n3", "n2"],
  ["commitQuorum", 3, 2],
  ["weights", [{ n1: 2, n2: 1, n3: 2 }], [{ n1: 1, n2: 1, n3: 1 }]],
  ["priorities", { n2: 1 }, { n1: 1 }],
])
  test(`a group in use takes ${name} from its folder, and warns of another value`, async (t) => {
    const first = Object.fromEntries(three.map((id) => [id, { [name]: began }]));
    const group = new Group(3, first);
    const { world } = group;
    await group.put(await group.lead(), 3);
    await world.runFor(1_000);
    const members = () => world.node("n1").inspect().members.configuration;
    const stored = members();
    first.n2.voters = first.n3.voters = [];
    for (const [options, warns] of [
      [{ voters: [], [name]: began }, false],
      [{ voters: [] }, false],
      [{ [name]: began }, false],
      [{ voters: [], [name]: other }, true],
      [{ [name]: other }, true],
      [{}, true],
    ]) {
      first.n1 = options;
      group.warnings.length = 0;
      for (const id of three) world.crash(id);
      for (const id of three) world.start(id);
      t.is(await group.ask(await group.lead(), (member) => member.read("k3")), 3);
      t.like(members(), stored);
      t.regex(
        group.warnings.join(),
        warns ? new RegExp(`^n1: .* another value for ${name}, [^,]*,[^,]*$`) : /^$/,
      );
    }
    t.deepEqual(world.failures, []);
  });

test("a witness's folder stays one, and a changed quorum gets no warning", async (t) => {
  const witnessed = Object.fromEntries(three.map((id) => [id, { witness: "n3" }]));
  const group = new Group(3, witnessed);
  await group.put(await group.lead(), 1);
  witnessed.n3 = { voters: [] };
  group.world.crash("n3");
  group.world.start("n3");
  await group.world.runFor(1_000);
  t.regex(String(group.stopped.n3), /belongs to a witness/);

  const first = {};
  const changed = new Group(3, first);
  const change = (member) => member.changeMembers({ voters: three, commitQuorum: 3 });
  await changed.put(await changed.lead(), 1);
  await changed.ask(await changed.lead(), change);
  first.n1 = { commitQuorum: 3 };
  for (const id of three) changed.world.crash(id);
  for (const id of three) changed.world.start(id);
  await changed.lead();
  t.deepEqual([changed.warnings, changed.world.failures], [[], []]);
});

test("a new node warns if its option witness names another node", async (t) => {
  const group = new Group(5, { n4: { witness: "N4" }, n5: { witness: "n5" } });
  await group.lead();
  t.regex(group.warnings.join("\n"), /^n4: n4 joins group "registers" as a full member.*$/);
});

test("each timeout of a call names its group", async (t) => {
  const group = new Group(3, {});
  const leader = await group.lead();
  await group.put(leader, 1);
  const session = await group.ask(leader, (member) => member.openSession());
  group.world.partition(
    [leader],
    three.filter((id) => id !== leader),
  );
  const wait = { timeoutMs: 20 };
  const command = { key: "k", value: 1 };
  const outcomes = await group.ask(leader, (member) =>
    Promise.allSettled([
      member.propose(command, wait),
      session.propose(command, wait),
      member.openSession(wait),
      member.read("k", wait),
      member.barrier(wait),
      member.takeSnapshot(wait),
      member.addVoter("n4", "", wait),
      member.addLearner("n5", "", { ...wait, force: true }),
      member.transferLeadership(undefined, wait),
    ]),
  );
  for (const { reason } of outcomes) t.regex(String(reason), /^TimeoutError: .* group "registers"/);
});
