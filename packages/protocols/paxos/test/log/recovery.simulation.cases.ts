import type { RegistersMember } from "@coterie/consensus-suites";
import type { Host } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { ballotOf } from "../../src/core/log/ballots.ts";
import {
  createPaxos,
  createPaxosGroups,
  GroupStateError,
  recoverGroups,
  recoverQuorum,
} from "../../src/index.ts";

type Members = ReadonlyMap<string, RegistersMember>;

/** Three hosts, two of which are lost for good after a few writes; something is done in the folder of the third. */
class Hosts {
  readonly world: World<Members>;
  /** What is done in a folder before its member starts. */
  before: (host: Host) => Promise<void> = async () => {};

  constructor(open: (host: Host, voters: readonly string[]) => Promise<Members>) {
    this.world = new World<Members>({
      seed: 1,
      nodes: 3,
      start: async (host, voters) => {
        await this.before(host);
        return open(host, voters);
      },
    });
  }

  async ask<T>(id: string, what: (members: Members) => Promise<T>): Promise<T> {
    const done: { answer?: T; error?: unknown; is?: true } = {};
    await this.world.until(() => this.world.node(id) !== undefined, 10_000);
    this.world.on(id, (members) => {
      what(members)
        .then(
          (answer) => Object.assign(done, { answer }),
          (error: unknown) => Object.assign(done, { error }),
        )
        .finally(() => Object.assign(done, { is: true }));
    });
    await this.world.until(() => done.is === true, 30_000);
    if ("answer" in done) return done.answer as T;
    throw done.error ?? new Error(`${id} has not answered`);
  }

  /** All nodes lose power, and only the first one returns. Returns the result of `recover`. */
  async survive<Report>(recover: (host: Host) => Promise<Report>): Promise<Report> {
    let report: Report | undefined;
    this.before = async (host) => {
      report = await recover(host);
    };
    for (const id of this.world.ids) this.world.crash(id);
    this.world.start("n1");
    await this.world.until(() => this.world.node("n1") !== undefined, 10_000);
    return report!;
  }
}

const timing = { electionTimeoutMs: 500, heartbeatIntervalMs: 50 };
const put = (value: number) => (member: RegistersMember) => member.propose({ key: "x", value });

test("the last of three members continues alone, under a ballot that no lost node can have reached", async (t) => {
  const group = "registers";
  const hosts = new Hosts(async (host, voters) => {
    const options = { group, voters, stateMachine: new Registers(), ...timing };
    return new Map([[group, await createPaxos<Command, boolean, string, number | null>(host, options)]]);
  });
  const member = (members: Members): RegistersMember => members.get(group)!;
  for (const value of [1, 2, 3]) await hosts.ask("n1", (members) => put(value)(member(members)));
  const before = await hosts.ask("n1", async (members) => member(members).status().term);

  const { dry, report, refusal } = await hosts.survive(async ({ disk, id }) => ({
    dry: await recoverQuorum(disk, { group, id }),
    report: await recoverQuorum(disk, { group, id, acceptLoss: true }),
    refusal: await recoverQuorum(disk, { group: "other", id }).catch((error: unknown) => error),
  }));
  t.like(dry, { done: false, voters: ["n1"], before: { voters: ["n1", "n2", "n3"], learners: [] } });
  t.true(report.done);
  t.true(ballotOf(report.term).number >= ballotOf(before).number + 2 ** 20);
  t.true(refusal instanceof GroupStateError);
  t.is(await hosts.ask("n1", (members) => member(members).read("x")), 3);
  await hosts.ask("n1", (members) => put(4)(member(members)));
  t.deepEqual(await hosts.ask("n1", async (members) => member(members).status().voters), ["n1"]);
});

test("the last of three hosts continues alone in every group", async (t) => {
  const names = ["g1", "g2", "g3"];
  const hosts = new Hosts(async (host, voters) => {
    const groups = await createPaxosGroups(host, timing);
    const open = async (group: string, first: readonly string[]) => {
      const options = { voters: first, stateMachine: new Registers() };
      return [group, await groups.open<Command, boolean, string, number | null>(group, options)] as const;
    };
    const alone = host.id === "n1" ? [open("alone", ["n1"])] : [];
    return new Map(await Promise.all([...names.map((group) => open(group, voters)), ...alone]));
  });
  for (const [i, group] of [...names, "alone"].entries())
    await hosts.ask("n1", (members) => put(i)(members.get(group)!));

  const { lost, whole } = await hosts.survive(({ disk, id }) =>
    recoverGroups(disk, { id, acceptLoss: true }),
  );
  t.deepEqual([...lost.keys()].sort(), names);
  t.deepEqual(whole, ["alone"]);
  for (const [i, group] of [...names, "alone"].entries()) {
    t.is(await hosts.ask("n1", (members) => members.get(group)!.read("x")), i);
    await hosts.ask("n1", (members) => put(100 + i)(members.get(group)!));
  }
});
