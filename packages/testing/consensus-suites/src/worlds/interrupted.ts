import { ok } from "node:assert/strict";
import type { Session } from "@coterie/log-engine";
import { type Command, type LogCase, Registers } from "@coterie/log-engine/contract";
import type { NodeId } from "@coterie/ports";
import { type InterruptedCall, interruptCall, World } from "@coterie/simulation";
import type { RegistersMember as Member } from "../calls.ts";
import type { Tried } from "../consensus-suites.ts";

type Check = InterruptedCall<Member, unknown>;

const voters = ["n1", "n2", "n3"];
/** Not a member at first. */
const outsider = "n4";
const leader = "n1";
const follower = "n2";
const put: Command = { key: "x", value: 1 };

function open({ create }: Tried): World<Member> {
  return new World<Member>({
    seed: 1,
    nodes: [...voters, outsider],
    start: (host) =>
      create(host, {
        group: "registers",
        voters: voters.includes(host.id) ? voters : [],
        stateMachine: new Registers(),
        electionTimeoutMs: 500,
      }),
  });
}

/** The calls of a member that wait. Each is interrupted at all points where it waits. */
function checks(world: World<Member>): Record<string, Check> {
  /** Makes a node the leader of its first members. `change`: changes the members after that. */
  const lead = async (change?: (member: Member) => Promise<void>): Promise<void> => {
    const member = world.node(leader)!;
    for (;;) {
      try {
        // Takes a round trip, so that time passes between two attempts.
        await member.barrier();
        const { role, leader: other } = member.status();
        if (role !== "leader") await world.node(other ?? leader)!.transferLeadership(leader);
        await member.leaveJoint();
        await member.changeMembers({ voters });
        return await change?.(member);
      } catch {
        // The leadership or the members are still changing.
      }
    }
  };
  const leads = { at: leader, prepare: () => lead() };
  const follows = { at: follower, prepare: () => lead() };
  const sessions = new Map<Member, Session<Command, boolean>>();
  return {
    "a proposal at the leader": { ...leads, call: (member, wait) => member.propose(put, wait) },
    "a proposal at a follower": { ...follows, call: (member, wait) => member.propose(put, wait) },
    "a read": { ...follows, call: (member, wait) => member.read("x", wait) },
    "a read with a staleness bound": {
      ...follows,
      call: (member, wait) => member.read("x", { ...wait, consistency: "stale", maxStalenessMs: 0 }),
    },
    "a barrier": { ...follows, call: (member, wait) => member.barrier(wait) },
    "the verification of the leader": { ...leads, call: (member, wait) => member.verifyLeader(wait) },
    "the opening of a session": { ...follows, call: (member, wait) => member.openSession(wait) },
    "a command of a session": {
      at: follower,
      async prepare(member) {
        await lead();
        sessions.set(member, sessions.get(member) ?? (await member.openSession()));
      },
      call: (member, wait) => sessions.get(member)!.propose(put, wait),
    },
    "a transfer of the leadership": {
      ...leads,
      call: (member, wait) => member.transferLeadership(follower, wait),
    },
    "a change of members": {
      ...leads,
      // Two voters must both respond, so the leader first waits for the new node.
      call: (member, wait) => member.changeMembers({ voters: [leader, outsider] }, wait),
    },
    "the end of a joint configuration": {
      at: leader,
      prepare: () =>
        lead((member) => member.changeMembers({ voters: ["n1", "n2", outsider], leave: "explicit" })),
      call: (member, wait) => member.leaveJoint(wait),
    },
    "the addition of a learner": { ...leads, call: (member, wait) => member.addLearner(outsider, "", wait) },
    "the promotion of a learner": {
      at: leader,
      prepare: () => lead((member) => member.addLearner(outsider)),
      call: (member, wait) => member.promote(outsider, wait),
    },
    "the removal of a member": { ...leads, call: (member, wait) => member.remove("n3", wait) },
    "the replacement of a member": {
      ...leads,
      call: (member, wait) => member.replace("n3", outsider, "", wait),
    },
  };
}

/** What waiting calls occupy on a member. */
function left(member: Member): unknown {
  const { pending_proposals, pending_reads, pending_bytes } = member.metrics();
  return { pending_proposals, pending_reads, pending_bytes };
}

/**
 * Aborts each call of a member, lets it time out and cuts its connections, at one point after another. The call must end in
 * time and leave nothing behind, and the next call must succeed. `only`: the names of the calls to interrupt. Default: all.
 */
export function interruptedCases(tried: Tried, only?: readonly string[]): LogCase[] {
  const names = only ?? Object.keys(checks(undefined as never));
  return names.map((name) => ({
    name: `${name} can be interrupted at each point, and the next one succeeds`,
    async run() {
      const world = open(tried);
      await world.until(() => world.ids.every((id: NodeId) => world.node(id)), 10_000);
      const failed = await interruptCall(world, { left, settleMs: 300, ...checks(world)[name]! });
      ok(failed > 2, `only ${failed} calls were interrupted`);
    },
  }));
}
