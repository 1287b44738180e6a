import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { NewerDataError } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, type Raft, recoverQuorum } from "../../src/index.ts";

type Member = Raft<Command, boolean, string, number | null>;

/** A group of three whose members a test restarts with other settings. */
class Members {
  readonly world: World<Member>;
  readonly warnings: string[] = [];
  /** The nodes that are recovered at their next start. */
  readonly recovering: Set<string> = new Set();
  /** The version of the state machine with which nodes start. Version 2 has commands for negative values. */
  version = 1;

  constructor(snapshotEntries = 1_000) {
    this.world = new World<Member>({
      seed: 1,
      nodes: 3,
      start: async (host, voters) => {
        host.warn = (text) => void this.warnings.push(text);
        if (this.recovering.delete(host.id))
          await recoverQuorum(host.disk, { group: "g", id: host.id, acceptLoss: true });
        const { version } = this;
        const versionOf = ({ value }: Command): number => (value < 0 ? version : 1);
        const stateMachine = Object.assign(new Registers(), { version, versionOf });
        return createRaft(host, {
          ...smallJournal,
          group: "g",
          voters,
          stateMachine,
          snapshotEntries,
          trailingEntries: 0,
        });
      },
    });
  }

  async ask<T>(id: string, what: (member: Member) => Promise<T>): Promise<T> {
    let answer: Promise<T> | undefined;
    await this.world.until(() => this.world.node(id) !== undefined, 10_000);
    this.world.on(id, (member) => {
      const call = what(member);
      const note = (): void => {
        answer = call;
      };
      call.then(note, note);
    });
    await this.world.until(() => answer !== undefined, 60_000);
    return answer!;
  }

  put(id: string, value: number): Promise<boolean> {
    return this.ask(id, (member) => member.propose({ key: "x", value }));
  }

  restart(...ids: string[]): void {
    for (const id of this.world.ids) if (this.world.node(id)) this.world.crash(id);
    for (const id of ids) this.world.start(id);
  }
}

for (const recoveries of [1, 2])
  test(`after ${recoveries} recoveries, a member keeps its writes next to the old members, which rejoin with empty folders`, async (t) => {
    const members = new Members();
    const { world } = members;
    await members.put("n1", 1);
    for (let i = 0; i < recoveries; i++) {
      members.recovering.add("n1");
      members.restart("n1");
      await members.put("n1", 2);
    }
    members.restart("n2", "n3");
    for (const value of [3, 4, 5, 6]) await members.put("n2", value);
    world.start("n1");
    await world.runFor(20_000);
    t.deepEqual(world.failures, []);
    t.is(await members.ask("n1", (member) => member.read("x")), 2);
    t.regex(members.warnings.join("\n"), /n1 refuses n[23], whose folder is from before the recovery/);

    members.restart("n1");
    world.wipe("n2");
    world.start("n2");
    await members.ask("n1", async (member) => {
      await member.barrier();
      await member.addLearner("n2");
      await member.promote("n2");
    });
    await members.ask("n1", (member) => member.transferLeadership("n2"));
    world.start("n3");
    await world.runFor(10_000);
    t.is(await members.ask("n2", (member) => member.read("x")), 2);
    t.deepEqual(world.failures, []);
  });

test("a member does not start with a state machine that is older than the commands in its log", async (t) => {
  const members = new Members();
  const { world } = members;
  const deploy = async (version: number, value: number): Promise<void> => {
    members.version = version;
    members.restart(...world.ids);
    await members.put("n1", value);
    await world.runFor(1_000);
  };
  await members.put("n1", 1);
  await deploy(2, 2);
  await deploy(1, 3);
  await deploy(2, -1);
  members.version = 1;
  members.restart("n2");
  await world.runFor(1_000);
  t.is(world.failures.length, 1, "only the rollback after a new command is refused");
  t.true(world.failures[0]!.error instanceof NewerDataError);
  t.regex(String(world.failures[0]!.error), /version 2 of its state machine, and this node has version 1/);
  await deploy(2, 4);
});

test("a member stops if its leader sends a snapshot of a later state machine", async (t) => {
  const members = new Members(4);
  const { world } = members;
  await members.put("n1", 1);
  members.version = 2;
  members.restart(...world.ids);
  await members.put("n1", -1);
  world.crash("n3");
  world.wipe("n3");
  for (let value = 0; value < 20; value++) await members.put("n1", value);
  await members.ask("n1", (member) => member.transferLeadership().catch(() => {}));
  members.version = 1;
  world.start("n3");
  await world.runFor(20_000);
  t.deepEqual(
    world.failures.map(({ error }) => error instanceof NewerDataError),
    [true],
  );
});
