// What the calm worlds of broadcast, rumors and flooding share.
import type { Codec, Host } from "@coterie/host";
import { jsonCodec, type Suite } from "@coterie/simulation";
import { growthOf, quantileOf } from "@coterie/test-support/calm/costs";
import type { Ending, Operation, Program } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import type { Dimensions, Options, Use } from "@coterie/test-support/calm/use";
import type { GossipChannel } from "../src/index.ts";
import { type Traffic, withTraffic } from "./traffic.ts";

export interface Node extends Traffic {
  readonly channel: GossipChannel<string>;
  /** When each message has arrived, by its id. */
  readonly heard: Map<string, number>;
  readonly repeated: string[];
  wall(): number;
}

export interface Call {
  readonly op: "tell";
  readonly bytes: number;
}

/** A message that was told while the members stayed the same. */
export interface Told {
  readonly call: Operation<Call>;
  readonly receivers: number;
  /** The delay at each receiver that got it. It is 0 for messages from or to a slow node, which may take any time. */
  readonly delaysMs: readonly number[];
}

export interface Protocol extends Pick<Program<Host, Node, Call>, "episodes"> {
  readonly name: string;
  readonly dimensions: Dimensions;
  create(
    host: Host,
    members: () => readonly string[],
    options: Options & { codec: Codec<string> },
  ): GossipChannel<string>;
  /** The most copies of a message that a node may get on average, during a stream. */
  copiesMax(options: Options): number;
  /** The longest time for half of the deliveries of a stream. */
  readonly medianMsMax: number;
  /** The longest time for 99 of 100 deliveries. */
  readonly slowMsMax: number;
  /** Whether the manual allows `BusyError` while these messages wait. */
  mayBeBusy(waiting: readonly Call[]): boolean;
  /** Returns what is wrong with the missed deliveries. */
  judgeMisses(told: readonly Told[], ending: Ending<Node, Call>): string | undefined;
  readonly exceptions?: Readonly<Record<string, string>>;
}

/** Links need time to open after a change, and a message needs time to arrive before the next one. */
export const calmMs = 7_000;

/** With the trait `slowBytesPerMs`, the links of this node have that bandwidth. */
export const slowNodeOf = ({ traits }: Use): string | undefined =>
  traits?.slowBytesPerMs ? "n2" : undefined;

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** The size of an encoded message, at most. */
export const payloadBytesOf = ({ bytes }: Call): number => bytes + 6;

export const missesOf = ({ receivers, delaysMs }: Told): number => receivers - delaysMs.length;

export function describeMisses(told: readonly Told[]): string {
  const first = told.find((one) => missesOf(one) > 0)!.call;
  return `${sum(told.map(missesOf))} of ${sum(told.map(({ receivers }) => receivers))} deliveries are missing, first of the call ${first.process} at ${Math.round(first.invokedAt)} ms`;
}

/** Whether some node has counted lost messages, and has warned. */
export function reportsLosses({ processes, warnings }: Ending<Node, Call>): boolean {
  return ["dropped_total", "given_up_total"].some((name) =>
    processes.some(
      (one) => growthOf([one], name) > 0 && warnings.some(({ nodes }) => nodes.includes(one.id)),
    ),
  );
}

/** Members tell messages while others join, leave and restart. Each message arrives once and soon, and then the traffic ends. */
export function channelSuite(protocol: Protocol): Suite<Node, Call> {
  return calmSuite<Host, Node, Call>({
    name: protocol.name,
    dimensions: {
      overlap: [5],
      members: [2, 8, 12, 12],
      starts: [300, 3_000],
      age: [600_000],
      habits: ["listeners"],
      ...protocol.dimensions,
    },
    network: (use, ...ends) =>
      ends.some((id) => id === slowNodeOf(use)) ? { bytesPerMs: use.traits!.slowBytesPerMs as number } : {},
    ...(protocol.episodes && { episodes: protocol.episodes }),
    open(host, _, members, { options, habits }) {
      const traffic = { bytes: 0 };
      const codec = jsonCodec<string>();
      const channel = protocol.create(withTraffic(host, traffic), members, { ...options, codec });
      const node: Node = Object.assign(traffic, {
        channel,
        heard: new Map(),
        repeated: [],
        wall: () => host.clock.wall(),
      });
      channel.receive((message, { id }) => {
        if (node.heard.has(id)) node.repeated.push(id);
        else node.heard.set(id, host.clock.wall());
        if (habits === "listeners" && message !== "reply" && node.heard.size % 100 === 0) reply(channel);
      });
      return node;
    },
    close: ({ channel }) => channel[Symbol.asyncDispose](),
    workload: {
      draw: (_, { bytes = 0 }) => ({ op: "tell", bytes }),
      perform: ({ channel, wall }, { bytes }): Receipt => ({
        id: channel.tell("x".repeat(bytes)),
        atMs: wall(),
      }),
      hadNoEffect: isBusy,
    },
    causeOf: (error, _, call, others) =>
      isBusy(error) && protocol.mayBeBusy([call, ...others]) ? "busy" : undefined,
    measure: ({ channel, bytes }) => ({ ...channel.metrics(), bytes }),
    judgeEnding(ending) {
      const repeater = ending.processes.find(({ node }) => node.repeated.length > 0);
      if (repeater) return `${repeater.id} has received ${repeater.node.repeated[0]} twice`;
      const told = toldInCalm(ending);
      return protocol.judgeMisses(told, ending) ?? judgeCosts(protocol, told, ending);
    },
    exceptions: { busy: "`tell` refused a message, because too many were waiting.", ...protocol.exceptions },
  });
}

/** The result of a call. */
export interface Receipt {
  readonly id: string;
  readonly atMs: number;
}

function isBusy(error: unknown): boolean {
  return (error as Error).name === "BusyError";
}

function reply(channel: GossipChannel<string>): void {
  try {
    channel.tell("reply");
  } catch (error) {
    if (!isBusy(error)) throw error;
  }
}

function toldInCalm({ use, history, changes, processes }: Ending<Node, Call>): Told[] {
  const slow = slowNodeOf(use);
  return history.flatMap((call) => {
    const { invokedAt } = call;
    const isNear = changes.some(
      ({ fromMs, untilMs }) => fromMs - calmMs <= invokedAt && invokedAt <= untilMs + calmMs,
    );
    if (call.outcome !== "ok" || isNear) return [];
    const { id, atMs } = call.output as Receipt;
    const receivers = processes.filter(
      (one) =>
        !call.process.startsWith(`${one.id}.`) &&
        one.samples[0]!.atMs <= invokedAt &&
        invokedAt <= one.samples.at(-1)!.atMs,
    );
    const delaysMs = receivers
      .filter(({ node }) => node.heard.has(id))
      .map((one) =>
        one.id === slow || call.process.startsWith(`${slow}.`) ? 0 : one.node.heard.get(id)! - atMs,
      );
    return { call, receivers: receivers.length, delaysMs };
  });
}

function judgeCosts(
  protocol: Protocol,
  told: readonly Told[],
  { use, loads, processes, idle }: Ending<Node, Call>,
): string | undefined {
  for (const load of loads.filter(({ kind }) => kind === "stream")) {
    const during = told.filter(({ call }) => load.fromMs <= call.invokedAt && call.invokedAt <= load.untilMs);
    // A few messages say little, because the first ones may have to find their paths.
    if (during.length < 500) continue;
    const stream = `the stream at ${Math.round(load.fromMs)} ms`;
    const medianMs = quantileOf(
      during.flatMap(({ delaysMs }) => delaysMs),
      0.5,
    );
    if (medianMs > protocol.medianMsMax)
      return `the median delivery of ${stream} took ${Math.round(medianMs)} ms`;
    const duplicates = growthOf(processes, "known_total", load) + growthOf(processes, "repeated_total", load);
    const copies = 1 + duplicates / Math.max(1, growthOf(processes, "heard_total", load));
    // The limit assumes prompt replies. On a full link, a rumor is repeated until its reply has come through.
    if (!slowNodeOf(use) && copies > protocol.copiesMax(use.options))
      return `a node got ${copies.toFixed(1)} copies of each message of ${stream}`;
  }
  const slowMs = quantileOf(
    told.flatMap(({ delaysMs }) => delaysMs),
    0.99,
  );
  if (slowMs > protocol.slowMsMax) return `1% of the deliveries took ${Math.round(slowMs)} ms or more`;
  const idleBytes = growthOf(processes, "bytes", idle);
  return idleBytes > 0 ? `the nodes received ${idleBytes} bytes long after the last call` : undefined;
}
