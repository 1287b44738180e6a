import type { Host, NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import type { Settings } from "@coterie/simulation";
import { Machine } from "../src/core/machine.ts";
import type { Delivery, Queue, QueueOptions, Queues } from "../src/index.ts";
import { openQueues } from "../src/node/queues.ts";
import { connect, serve } from "./clients.ts";

/** The body of a message, and what happens to its consumer. */
export interface Body {
  readonly value: string;
  /** How many attempts fail; Infinity: all. */
  readonly fails: number;
  readonly takesMs: number;
}

/** What a node's clients did or saw, in its order. */
export type Act =
  /** A put was confirmed under a number. */
  | { readonly type: "put"; readonly id: number; readonly value: string }
  /** Work on a message began, was done, was acknowledged by the group, or failed. */
  | {
      readonly type: "begun" | "done" | "acknowledged" | "failed";
      readonly id: number;
      readonly attempt: number;
      readonly value: string;
      readonly key: string | undefined;
    };

export interface Member {
  readonly queues: Queues;
  /** Stays empty in a client. */
  readonly machine: Machine;
  readonly isClient: boolean;
  readonly host: Host;
  readonly acts: Act[];
  /** Undefined until the group has answered. */
  queue: Queue<Body> | undefined;
}

const small = {
  snapshotEntries: 50,
  trailingEntries: 10,
  // A narrow link takes no message that is longer than what may wait for it.
  messageBytesMax: 1_000,
} as const;

/** Further nodes have no vote. With the setting `others: "clients"`, they are clients. */
const votersMax = 3;

export async function startMember(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  const member = await openMember(host, nodes, settings);
  const options = { concurrency: 2, prefetch: Number(settings.prefetch) };
  void openWork(member, { attemptsMax: 4, backoffMs: 100 }).then((queue) =>
    queue.notify((message) => handle(member, message), options),
  );
  return member;
}

export async function openMember(
  host: Host,
  nodes: readonly NodeId[],
  { others }: Settings,
): Promise<Member> {
  const voters = nodes.slice(0, votersMax);
  const machine = new Machine();
  const times = { leaseMs: 3_000, timeoutMs: 10_000 };
  const isClient = others === "clients" && !voters.includes(host.id);
  const queues = isClient
    ? connect(host, voters, times, 1_700)
    : await openQueues(
        host,
        {
          log: (on, options) => createRaft(on, { ...options, ...small }),
          voters,
          votes: voters.includes(host.id),
          ...times,
        },
        machine,
      );
  if (others === "clients" && !isClient) serve(host, queues);
  return { queues, machine, isClient, host, acts: [], queue: undefined };
}

/** Opens the queue once there is a majority. */
export async function openWork(member: Member, options: QueueOptions): Promise<Queue<Body>> {
  const { queues, host } = member;
  while (member.queue === undefined) {
    member.queue = await queues.open<Body>("work", options).catch(() => undefined);
    await new Promise<void>((resolve) => host.clock.wake(host.clock.now() + 100, resolve));
  }
  return member.queue;
}

/** What a consumer does: it heeds no signal, as most do not. */
export async function handle(
  { acts, host: { clock } }: Member,
  message: Delivery<Body>,
  wait: { readonly timeoutMs?: number } = {},
): Promise<void> {
  const { id, key, attempt } = message;
  const { value, fails, takesMs } = message.body;
  acts.push({ type: "begun", id, attempt, value, key });
  await new Promise<void>((resolve) => clock.wake(clock.now() + takesMs, resolve));
  if (attempt <= fails) {
    acts.push({ type: "failed", id, attempt, value, key });
    throw new Error("as it was told to");
  }
  acts.push({ type: "done", id, attempt, value, key });
  await message.acknowledge(wait);
  acts.push({ type: "acknowledged", id, attempt, value, key });
}
