import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import type { Host } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { until } from "@coterie/test-support";
import test from "ava";
import { createRaftGroups, type Raft, type RaftGroups } from "../../src/index.ts";
import { hostOnLoopback } from "../support/loopback.ts";

// Runs on ZeroMQ over loopback, files and the real clock. The simulation tests the protocol itself.

type Member = Raft<Command, boolean, string, number | null>;

const count = 40;
const names = Array.from({ length: count }, (_, i) => `group-${i}`);
const voters = ["a", "b", "c"];

/** A host with many groups. */
class Room implements AsyncDisposable {
  readonly host: Host;
  readonly groups: RaftGroups;
  readonly members: readonly Member[];

  private constructor(host: Host, groups: RaftGroups, members: readonly Member[]) {
    this.host = host;
    this.groups = groups;
    this.members = members;
  }

  static async open(host: Host): Promise<Room> {
    // The limit is wide because so many elections take long on a busy machine.
    const groups = await createRaftGroups(host, {
      ...smallJournal,
      electionTimeoutMs: 3_000,
      heartbeatIntervalMs: 300,
    });
    const open = (group: string): Promise<Member> =>
      groups.open<Command, boolean, string, number | null>(group, {
        voters,
        stateMachine: new Registers(),
        timeoutMs: 120_000,
      });
    return new Room(host, groups, await Promise.all(names.map(open)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.groups[Symbol.asyncDispose]();
    await this.host[Symbol.asyncDispose]();
  }
}

test.serial(
  "many groups on three hosts elect leaders, write, go quiet, and restart from one journal [slow]",
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), "coterie-groups-"));
    const hosts = new Map<string, Host>();
    const startHost = async (id: string): Promise<Host> => {
      const host = await hostOnLoopback(id, join(directory, id), hosts.get(id)?.transport.address);
      hosts.set(id, host);
      for (const [other, { transport }] of hosts) {
        if (other === id) continue;
        host.transport.connect(other, transport.address);
        transport.connect(id, host.transport.address);
      }
      return host;
    };
    const rooms: Room[] = [];
    try {
      const started: Host[] = [];
      for (const id of voters) started.push(await startHost(id));
      rooms.push(...(await Promise.all(started.map((host) => Room.open(host)))));
      const [a, b] = rooms as [Room, Room, Room];
      await until(() => rooms.every(({ groups }) => groups.status().quiet === count));
      const before = b.groups.metrics().journal_syncs_total!;
      const wrote = await Promise.all(a.members.map((member, i) => member.propose({ key: "x", value: i })));
      t.true(wrote.every(Boolean));
      await until(() => rooms.every(({ groups }) => groups.status().quiet === count));
      const syncs = b.groups.metrics().journal_syncs_total! - before;
      t.true(syncs < count, `${syncs} syncs for one write in each of ${count} groups`);

      await b[Symbol.asyncDispose]();
      rooms[1] = await Room.open(await startHost("b"));
      const read = await Promise.all(rooms[1]!.members.map((member) => member.read("x")));
      t.deepEqual(
        read,
        names.map((_, i) => i),
      );
    } finally {
      for (const room of rooms) await room[Symbol.asyncDispose]();
      await rm(directory, { recursive: true, force: true });
    }
  },
);
