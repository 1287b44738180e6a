import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import type { Host } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, type Raft } from "../../src/index.ts";

type Member = Raft<Command, boolean, string, number | null>;

/** A host on which the group's member can be closed and reopened within one process. */
class Room {
  readonly #host: Host;
  readonly #voters: readonly string[];
  member!: Member;

  constructor(host: Host, voters: readonly string[]) {
    this.#host = host;
    this.#voters = voters;
  }

  async open(): Promise<this> {
    const stateMachine = new Registers();
    this.member = await createRaft(this.#host, {
      ...smallJournal,
      group: "registers",
      voters: this.#voters,
      stateMachine,
    });
    return this;
  }

  async reopen(): Promise<void> {
    await this.member[Symbol.asyncDispose]();
    await this.open();
  }
}

function start(seed: number): World<Room> {
  return new World<Room>({ seed, nodes: 3, start: (host, voters) => new Room(host, voters).open() });
}

/** Asks a member as an event of its node, and waits for the answer. */
async function ask<T>(world: World<Room>, id: string, what: (room: Room) => Promise<T>): Promise<T> {
  let asked: Promise<T> | undefined;
  let isAnswered = false;
  world.on(id, (room) => {
    asked = what(room);
    asked.catch(() => {}).finally(() => (isAnswered = true));
  });
  await world.until(() => isAnswered, 20_000);
  if (!isAnswered) throw new Error(`${id} has not answered`);
  return asked!;
}

async function followerOf(world: World<Room>): Promise<string> {
  await world.until(() => world.ids.some((id) => world.node(id)?.member.status().role === "leader"), 10_000);
  return world.ids.find((id) => world.node(id)!.member.status().role === "follower")!;
}

test("a follower that is closed and reopened in the same process can propose commands", async (t) => {
  const world = start(1);
  const follower = await followerOf(world);
  for (let life = 1; life <= 3; life++) {
    for (let value = 1; value <= 5; value++) {
      const command = { key: "x", value: 10 * life + value };
      t.true(await ask(world, follower, (room) => room.member.propose(command)));
      t.is(await ask(world, follower, (room) => room.member.read("x")), command.value);
    }
    await ask(world, follower, (room) => room.reopen());
  }
});

test("after a member was reopened, a command does not get the answer of an earlier one", async (t) => {
  const world = start(2);
  await followerOf(world);
  for (const id of world.ids) {
    t.true(await ask(world, id, (room) => room.member.propose({ key: id, value: 1 })));
    // The commands of the closed log are applied again while the reopened one proposes.
    const answer = await ask(world, id, async (room) => {
      await room.reopen();
      return room.member.propose({ key: id, value: 3, from: 2 });
    });
    t.false(answer);
    t.is(await ask(world, id, (room) => room.member.read(id)), 1);
  }
});

test("destroy deletes the log of a closed member, and a second call spares a new group of that name", async (t) => {
  const world = new World<Room>({ seed: 3, nodes: 1, start: (host, ids) => new Room(host, ids).open() });
  await world.until(() => world.node("n1") !== undefined, 10_000);
  const values = await ask(world, "n1", async (room) => {
    const old = room.member;
    await old.propose({ key: "old", value: 1 });
    await old[Symbol.asyncDispose]();
    await old.destroy();
    await room.open();
    await room.member.propose({ key: "new", value: 2 });
    await old.destroy();
    await room.reopen();
    return [await room.member.read("old"), await room.member.read("new")];
  });
  t.deepEqual(values, [null, 2]);
});

test("destroy on an old handle leaves a member alone that was opened since, or is opening", async (t) => {
  const world = new World<Room>({ seed: 3, nodes: 1, start: (host, ids) => new Room(host, ids).open() });
  await world.until(() => world.node("n1") !== undefined, 10_000);
  const refusal = { name: "GroupStateError", message: /has deleted nothing/ };
  const value = await ask(world, "n1", async (room) => {
    const first = room.member;
    await first.propose({ key: "kept", value: 1 });
    await room.reopen();
    const second = room.member;
    await t.throwsAsync(first.destroy(), refusal);
    await second[Symbol.asyncDispose]();
    await Promise.all([room.open(), t.throwsAsync(second.destroy(), refusal)]);
    await room.reopen();
    return room.member.read("kept");
  });
  t.is(value, 1);
});
