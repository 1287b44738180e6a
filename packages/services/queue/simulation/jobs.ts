import type { Host, NodeId, Random, Wait } from "@coterie/host";
import type { Invariant, Settings, Workload } from "@coterie/simulation";
import type { Consumer, Delivery, Flow } from "../src/index.ts";
import { type Body, handle, type Member, openMember, openWork } from "./member.ts";
import { workload as plain } from "./workload.ts";

/** A job that may be large, throw a large error, or wait for other jobs. */
interface Job extends Body {
  readonly padding: string;
  readonly errorLength: number;
  readonly childCount: number;
}

export interface JobsMember extends Member {
  readonly prefetch: number;
  consumer: Consumer | undefined;
  /** What the handlers have found to be wrong. */
  readonly faults: string[];
}

export type JobsCall =
  /** `isRepeated`: the caller then repeats the flow with one more child. */
  | { readonly op: "put"; readonly flow: Flow; readonly isRepeated?: boolean }
  /** Shuts the node's consumer down within a time limit, and starts the next one. */
  | { readonly op: "restart"; readonly timeoutMs: number };

const options = {
  attemptsMax: 4,
  lostAttemptsMax: 2,
  backoffMs: 100,
  holdMsMax: 2_000,
  concurrencyMax: 4,
  rateMax: 30,
  ageingMs: 500,
};

export async function startJobs(
  host: Host,
  nodes: readonly NodeId[],
  settings: Settings,
): Promise<JobsMember> {
  const prefetch = Number(settings.prefetch);
  const member: JobsMember = {
    ...(await openMember(host, nodes, settings)),
    prefetch,
    consumer: undefined,
    faults: [],
  };
  void openWork(member, options).then(() => consume(member));
  return member;
}

function consume(member: JobsMember): void {
  const work = async (message: Delivery<Body>): Promise<void> => {
    const { value, errorLength, childCount } = message.body as Job;
    if (message.children.length !== childCount)
      member.faults.push(
        `${value} began when ${message.children.length} of ${childCount} children had ended`,
      );
    message.report!({ chunks: [message.attempt] }).catch(() => {});
    await handle(member, message).catch(() => {
      throw new Error("x".repeat(errorLength));
    });
  };
  member.consumer = member.queue!.notify(work, {
    concurrency: 2,
    prefetch: member.prefetch,
    onError: () => {},
    retryAfterMs: (_, { failures }) => (failures === 1 ? 300 : undefined),
  });
}

function drawFlow(random: Random, value: string, childCount: number): Flow {
  const body: Job = {
    value,
    fails: random.float() < 0.8 ? 0 : random.between(1, 5),
    // Some take longer than `holdMsMax`, and some longer than a lease.
    takesMs: random.float() < 0.9 ? random.between(0, 50) : random.between(1_000, 4_000),
    padding: "x".repeat(random.float() < 0.9 ? 0 : 500),
    errorLength: random.float() < 0.5 ? 10 : 2_000_000,
    childCount,
  };
  const children = Array.from({ length: childCount }, (_, i) => drawFlow(random, `${value}.${i}`, 0));
  const isDelayed = random.float() < 0.2;
  return {
    queue: "work",
    body,
    children,
    keep: true,
    tags: [value],
    priority: random.between(-1, 1),
    ...(isDelayed && { delayMs: random.between(1, 5_000) }),
    // A parent takes its place among the messages of its key later, so its number says nothing about the order.
    ...(childCount === 0 && random.float() < 0.3 && { key: `key ${random.between(1, 5)}` }),
  };
}

export const workload: Workload<JobsMember, JobsCall> = {
  draw(random, { index }) {
    if (random.float() < 0.1) return { op: "restart", timeoutMs: random.between(0, 1_000) };
    const childCount = random.float() < 0.2 ? random.between(1, 2) : 0;
    const flow = { ...drawFlow(random, `value ${index}`, childCount), id: `put ${index}` };
    return { op: "put", flow, isRepeated: index % 5 === 0 };
  },
  async perform(member, call, wait: Wait) {
    const { consumer, queues, acts } = member;
    if (call.op === "restart") {
      if (consumer === undefined) return;
      member.consumer = undefined;
      await consumer.close({ timeoutMs: call.timeoutMs });
      return consume(member);
    }
    const ids = await queues.putFlow(call.flow, wait);
    for (const [i, { body }] of [call.flow, ...(call.flow.children ?? [])].entries())
      acts.push({ type: "put", id: ids[i]!, value: (body as Job).value });
    if (!call.isRepeated) return;
    const { queue, body, children = [] } = call.flow;
    const again = await queues
      .putFlow({ ...call.flow, children: [...children, { queue, body }] }, wait)
      .catch(() => undefined);
    if (again !== undefined) member.faults.push(`a flow with another shape got the ids ${again.join()}`);
  },
  hadNoEffect: plain.hadNoEffect!,
  probe: {
    op: "put",
    flow: {
      queue: "work",
      id: "probe",
      keep: true,
      tags: ["probe"],
      body: {
        value: "probe",
        fails: 0,
        takesMs: 0,
        padding: "",
        errorLength: 0,
        childCount: 0,
      } satisfies Job,
    },
  },
};

export const limitsHold: Invariant<JobsMember> = {
  name: "flows get their own ids, parents wait for their children, and consumers hold no more than concurrencyMax",
  check({ faults, machine }) {
    const held = machine.state.queues.get("work")?.places.held.size ?? 0;
    return held > options.concurrencyMax ? `consumers hold ${held} messages` : faults[0];
  },
};
