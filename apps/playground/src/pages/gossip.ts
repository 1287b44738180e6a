import { createReplicatedMap, createRumors, type GossipChannel, type ReplicatedMap } from "@coterie/gossip";
import { jsonCodec } from "@coterie/simulation";
import type { Series } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  type Model,
  names,
  type OneOf,
  type Setup,
  type Story,
} from "../run/setup.ts";

const percent = (share: number): string => `${(share * 100).toFixed(1)} %`;

// --- Anti-entropy ----------------------------------------------------------------------------------------------------

interface Replica {
  readonly map: ReplicatedMap<number>;
  write(version: number): Promise<void>;
}

interface Version {
  readonly version: number;
}

const roundMs = 2_000;
const rounds = 10;
const size = 16;

/** `next` is the expected share of nodes without the update after one more round (Demers et al. 1987, section 1.3). */
const modes = [
  { mode: "push", nodes: names("a", size), next: (s: number) => s * Math.exp(s - 1) },
  { mode: "pull", nodes: names("b", size), next: (s: number) => s * s },
  { mode: "push-pull", nodes: names("c", size), next: (s: number) => s * s * Math.exp(s - 1) },
] as const;

function formulaOf(next: (s: number) => number): [number, number][] {
  let without = 1 - 1 / size;
  return Array.from({ length: rounds + 1 }, (_, round) => {
    if (round > 0) without = next(without);
    return [round, 1 - without];
  });
}

function describeSync(
  _: string,
  { $case: type, value }: OneOf<Record<string, readonly unknown[] | undefined>>,
): Description {
  if ((value.give ?? value.entries ?? []).length > 0) return { topic: "updates", what: "sends the update" };
  return { topic: "comparisons", what: type === "request" ? "asks to compare" : "answers the comparison" };
}

function createReplicas({ note, now, state }: Context<Version>): Model<Replica, Version> {
  let [latest, writtenAt] = [0, -1];
  /** When each node got the latest version. */
  const reached = new Map<string, number>();
  const seriesOf = ({ mode, nodes, next }: (typeof modes)[number]): Series => {
    const times = nodes.flatMap((id) => reached.get(id) ?? []).sort((a, b) => a - b);
    const measured = times.map((at, i) => [(at - writtenAt) / roundMs, (i + 1) / size] as const);
    return { label: mode, measured, formula: formulaOf(next) };
  };
  return {
    async start(host) {
      const { mode, nodes } = modes.find((one) => one.nodes.includes(host.id))!;
      // A map also spreads each write as a rumor. To show anti-entropy alone, a node has no peers at the instant of a write.
      let quietUntil = 0;
      const map = await createReplicatedMap(host, {
        peers: () => (now() < quietUntil ? [] : nodes),
        codec: jsonCodec<number>(),
        mode,
        intervalMs: roundMs,
        treeDepth: 1,
        durable: false,
        rumors: { periodMs: 1e9 },
      });
      return {
        map,
        write(version) {
          quietUntil = now() + 1;
          return map.set("version", version);
        },
      };
    },
    observe({ map }, id) {
      const version = map.get("version") ?? 0;
      if (version < latest) reached.delete(id);
      else if (latest > 0 && !reached.has(id)) reached.set(id, now());
      return { tone: version === 0 ? undefined : version % 2 === 1 ? "lead" : "good", state: { version } };
    },
    describe: describeSync,
    prepare() {
      if (now() === writtenAt) return;
      [latest, writtenAt] = [latest + 1, now()];
      reached.clear();
    },
    perform(_, replica, id) {
      note(id, `writes version ${latest}`);
      return replica.write(latest);
    },
    overview() {
      const all = modes.flatMap(({ nodes }) => nodes);
      const ok = all.every((id) => state(id)!.version <= latest);
      const text =
        latest === 0
          ? "All replicas are equal."
          : `${reached.size} of ${all.length} nodes have the latest version.`;
      const about =
        "Solid lines show this run. Dashed lines show the formulas: if a share s lacks the update, the next round leaves s·exp(s−1) with push, s² with pull, and s²·exp(s−1) with both. Real nodes are not in lockstep, so an update can make several hops in one round.";
      return {
        verdict: { ok, text: ok ? text : "A node has a version that was never written." },
        panels: [
          { kind: "chart", title: "Nodes with the update", about, rounds, series: modes.map(seriesOf) },
        ],
      };
    },
  };
}

const countOf = (d: Director<Version>, nodes: readonly string[]): number =>
  nodes.filter((id) => d.state(id).version > 0).length;

const syncStories: Story<Version>[] = [
  {
    name: "anti-entropy",
    title: "Push, pull, or both",
    async play(d) {
      const [push, pull, both] = modes.map(
        ({ nodes }) =>
          () =>
            countOf(d, nodes),
      ) as [() => number, () => number, () => number];
      await d.act("write");
      await d.wait(10);
      d.say(
        "One node of each cluster has an update. In every round, each node compares its data with a random peer. With push it gives what the peer lacks, and with pull it takes what it lacks itself.",
      );
      await d.until(() => both() === size);
      d.say(`Push-pull has reached all ${size} nodes, while push has reached ${push()} and pull ${pull()}.`);
      await d.until(() => pull() === size);
      d.say(
        `Pull ends quickly: a node that lacks the update almost surely asks one that has it. Push is at ${push()}, because the last nodes must wait until a peer happens to pick them.`,
      );
      await d.until(() => push() === size);
      d.say(
        "Anti-entropy never stops, so it reaches every node in the end. The price is that the nodes keep comparing when there is no news.",
      );
    },
  },
  {
    name: "away",
    title: "A node catches up",
    async play(d) {
      const away = ["a9", "b9", "c9"];
      for (const id of away) await d.act("cut", id);
      await d.act("write");
      await d.wait(10);
      d.say("The node at the bottom of each cluster is cut off while an update spreads.");
      await d.until(() => modes.every(({ nodes }) => countOf(d, nodes) === size - 1));
      d.say(
        "All other nodes have the update. No node remembers which peer has missed it. Now the links heal.",
      );
      for (const id of away) await d.act("heal", id);
      await d.until(() => countOf(d, away) === away.length);
      d.say("The regular comparisons have found the difference and repaired it.");
    },
  },
];

const antiEntropy: Setup<Replica, Version> = {
  name: "anti-entropy",
  hint: "Write an update, and compare the curves with their formulas. Small clusters vary a lot, so try several seeds.",
  topics: ["comparisons", "updates"],
  groups: modes.map(({ mode, nodes }) => ({ title: mode, nodes })),
  latencyMs: 150,
  jitterMs: 5,
  fromMs: 500,
  toMs: 30_500,
  commands: [{ verb: "write", label: "Write an update", nodes: ["a1", "b1", "c1"], isJoint: true }],
  work: { everyMs: 18_000 },
  stories: syncStories,
  create: createReplicas,
};

// --- Rumors ----------------------------------------------------------------------------------------------------------

interface Heard {
  readonly heard: number;
  readonly stillSpreads: number;
}

const crowd = 32;
const crowds = [
  { k: 1, nodes: names("a", crowd) },
  { k: 2, nodes: names("b", crowd) },
  { k: 4, nodes: names("c", crowd) },
];

/** The share of nodes that a rumor misses: the solution of s = e^-((k+1)(1-s)) below 1. */
export function residueOf(k: number): number {
  let s = 0;
  for (let i = 0; i < 100; i++) s = Math.exp(-(k + 1) * (1 - s));
  return s;
}

function createCrowds({ note, now, state }: Context<Heard>): Model<GossipChannel<number>, Heard> {
  let [latest, toldAt] = [0, -1];
  let twice: string | undefined;
  const heard = new Map<string, Set<number>>();
  return {
    start(host) {
      const { k, nodes } = crowds.find((one) => one.nodes.includes(host.id))!;
      const rumors = createRumors(host, { peers: nodes, codec: jsonCodec<number>(), k, periodMs: 500 });
      const own = new Set<number>();
      heard.set(host.id, own);
      rumors.receive((number) => {
        if (own.has(number)) twice ??= host.id;
        own.add(number);
      });
      return rumors;
    },
    observe(rumors, id) {
      const own = heard.get(id)!;
      const now = { heard: own.size, stillSpreads: rumors.metrics().hot ?? 0 };
      return { tone: now.stillSpreads > 0 ? "warn" : own.size > 0 ? "lead" : undefined, state: now };
    },
    describe: (_, { rumors }: { rumors: readonly unknown[] }) =>
      rumors.length > 0
        ? { topic: "rumors", what: "tells the rumor" }
        : { topic: "feedback", what: "knew it already" },
    perform(_, rumors, id) {
      if (now() !== toldAt) [latest, toldAt] = [latest + 1, now()];
      note(id, `starts rumor ${latest}`);
      heard.get(id)!.add(latest);
      rumors.tell(latest);
    },
    overview: () => ({
      verdict: {
        ok: !twice,
        text: twice ? `${twice} has delivered a rumor twice.` : "No node has delivered a rumor twice.",
      },
      panels: [
        {
          kind: "table",
          title: `Nodes that a rumor has not reached${latest > 1 ? `, mean of ${latest} rumors` : ""}`,
          about: "The formula s = exp(−(k+1)(1−s)) gives the share that a rumor misses in a large cluster.",
          head: ["", "still spreading", "not reached", "formula"],
          rows: crowds.map(({ k, nodes }) => {
            const states = nodes.map((id) => state(id)!);
            const missed = 1 - states.reduce((sum, one) => sum + one.heard, 0) / (crowd * latest);
            const spreading = states.filter(({ stillSpreads }) => stillSpreads > 0).length;
            return [`k = ${k}`, String(spreading), latest > 0 ? percent(missed) : "", percent(residueOf(k))];
          }),
        },
      ],
    }),
  };
}

const rumorStory: Story<Heard> = {
  name: "rumors",
  title: "Rumors die out",
  async play(d) {
    const all = crowds.flatMap(({ nodes }) => nodes);
    const missed = crowds.map(
      ({ nodes }) =>
        () =>
          nodes.filter((id) => d.state(id).heard === 0).length,
    );
    await d.act("tell");
    await d.wait(10);
    d.say(
      "One node of each cluster starts a rumor. A node that spreads it (amber) calls a random peer in every round. If the peer knew it already, the node stops with probability 1/k.",
    );
    await d.wait(4_000);
    d.say(
      "As more nodes know the rumor, more calls are wasted, and the callers stop (blue). A small k makes them stop sooner.",
    );
    await d.until(() => all.every((id) => d.state(id).stillSpreads === 0));
    d.say(
      `The rumor has died out. It has missed ${missed[0]!()} of ${crowd} nodes with k = 1, ${missed[1]!()} with k = 2, and ${missed[2]!()} with k = 4. Rumors cost nothing once they end, but only anti-entropy reaches every node.`,
    );
  },
};

const rumors: Setup<GossipChannel<number>, Heard> = {
  name: "rumors",
  hint: "Start a rumor, and compare the share that it misses with the formula. Small clusters vary a lot, so try several seeds.",
  topics: ["rumors", "feedback"],
  groups: crowds.map(({ k, nodes }) => ({ title: `k = ${k}`, nodes })),
  latencyMs: 200,
  jitterMs: 5,
  fromMs: 100,
  toMs: 40_100,
  commands: [{ verb: "tell", label: "Start a rumor", nodes: ["a1", "b1", "c1"], isJoint: true }],
  work: { everyMs: 12_000 },
  stories: [rumorStory],
  create: createCrowds,
};

export const setups: readonly Setup[] = [antiEntropy, rumors];
