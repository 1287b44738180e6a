import { type Chord, createChord, createMulticast, type Multicast } from "@coterie/dht";
import { murmur3 } from "@coterie/hashing";
import { jsonCodec } from "@coterie/simulation";
import type { Verdict } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  listOf,
  type Model,
  type OneOf,
  type Setup,
  type Story,
} from "../run/setup.ts";

/** The identifier that @coterie/dht gives to a name. The checker uses it to find owners without the ring. */
const identifierOf = (name: string): number =>
  (murmur3.string!(name, 0) % 2 ** 26) * 2 ** 26 + (murmur3.string!(name, 0x9e3779b9) % 2 ** 26);
const shareOf = (name: string): number => identifierOf(name) / 2 ** 52;

const refreshMs = 4_000;

// --- Lookups ---------------------------------------------------------------------------------------------------------

/** A ring also has `neighbours`, which tables use. */
interface Ring extends Chord {
  readonly neighbours: { readonly before: readonly string[]; readonly after: readonly string[] };
}

interface Lookup {
  readonly key: string;
  readonly path: readonly string[];
  readonly owner: string;
}

interface Pointers {
  readonly predecessor: string | null;
  readonly successors: readonly string[];
  readonly lastLookup: Lookup | null;
}

/** In the order of the ring. These names are far enough apart to be drawn. */
const nodes = "ned leo tom ron ben ed rod joy roy eli wes zed noa dee".split(" ");
const keys = ["plum", "cherry", "melon", "berry", "kiwi", "grape", "fig"];

const ownerOf = (key: string, among: readonly string[]): string | undefined =>
  among.find((id) => shareOf(id) >= shareOf(key)) ?? among[0];

function createRing({ note, isUp }: Context<Pointers>): Model<Ring, Pointers> {
  const lookups: Lookup[] = [];
  /** The nodes on the way of the latest lookup, so far. */
  let current: { readonly key: string; readonly hops: string[] } | undefined;
  /** The numbers of the requests that belong to lookups. */
  const requests = new Set<number>();
  let started = 0;
  let verdict: Verdict = { ok: true, text: "Each lookup will be compared with the true owner of its key." };

  function describe(_: string, { number, kind }: { number: number; kind: OneOf<unknown> }): Description {
    const { $case: type, value } = kind;
    const key = type === "find" ? keys.find((one) => identifierOf(one) === value) : undefined;
    if (key) requests.add(number);
    if (key) return { topic: "lookups", what: `who is closer to ${key}?` };
    if (type === "hop" && requests.delete(number)) return { topic: "lookups", what: "names the next nodes" };
    return {
      topic: "maintenance",
      what: type === "find" || type === "hop" ? "refreshes a finger" : "checks a neighbor",
    };
  }

  return {
    start: (host) =>
      createChord(host, {
        founders: Object.fromEntries(nodes.map((id) => [id, `sim://${id}`])),
        successors: 2,
        stabilizeIntervalMs: refreshMs,
        requestTimeoutMs: 1_000,
        timeoutMs: 20_000,
      }) as Chord as Ring,
    observe({ neighbours: { before, after } }, id) {
      const lastLookup = lookups.findLast(({ path }) => path[0] === id) ?? null;
      return { state: { predecessor: before[0] ?? null, successors: after, lastLookup } };
    },
    describe,
    sent({ what, from, to }) {
      if (current?.hops[0] !== from || !what.endsWith(` ${current.key}?`)) return;
      current.hops.push(to);
      note(from, `asks ${to} for ${current.key}`);
    },
    async perform(_, ring, id) {
      const [key, hops] = [keys[started++ % keys.length]!, [id]];
      current = { key, hops };
      note(id, `looks up ${key}`);
      const { owners, path } = await ring.lookup(key);
      const owner = owners[0]!;
      hops.push(owner);
      lookups.push({ key, path, owner });
      note(id, `finds that ${owner} owns ${key}`);
      verdict =
        owner === ownerOf(key, nodes.filter(isUp))
          ? { ok: true, text: "The last lookup found the first running node after its key." }
          : {
              ok: false,
              text: `${owner} is not the first running node after ${key}. Chord allows such an answer until the ring is repaired.`,
            };
    },
    overview() {
      const { key, hops = [] } = current ?? {};
      return {
        verdict,
        ticks: key ? [{ share: shareOf(key), label: key }] : [],
        arrows: hops.slice(1).flatMap((to, i) => (to === hops[i] ? [] : [{ from: hops[i]!, to }])),
        panels: [
          {
            kind: "table",
            title: "Lookups",
            about:
              "Nodes and keys are hashed onto the ring. A key belongs to the first node after it, clockwise.",
            head: ["key", "path", "owner"],
            rows: lookups.slice(-5).map(({ key, path, owner }) => [key, path.join(" → "), owner]),
          },
        ],
      };
    },
  };
}

async function lookUp(d: Director<Pointers>, id: string, key: string): Promise<Lookup> {
  await d.until(() => d.state(id).lastLookup?.key === key);
  return d.state(id).lastLookup!;
}

const asker = nodes[0]!;

const stories: Story<Pointers>[] = [
  {
    name: "lookup",
    title: "Look up a key",
    async play(d) {
      await d.act("lookup", asker);
      d.say(
        `${asker} looks for the owner of "${keys[0]}". It knows only its neighbors and its fingers: the nodes half of the ring away, a quarter away, an eighth, and so on.`,
      );
      await d.untilSent(({ topic, from }) => topic === "lookups" && from !== asker);
      d.say(
        `${asker} has asked the finger that is closest before the key. That node answers with its own closest finger.`,
      );
      const { owner, path } = await lookUp(d, asker, keys[0]!);
      d.say(
        `${owner} owns the key. ${asker} had to ask only ${listOf(path.slice(1))}. Each hop covers about half of the remaining distance, so a million nodes need at most about 20 hops.`,
      );
    },
  },
  {
    name: "repair",
    title: "The owner crashes",
    async play(d) {
      const owner = ownerOf(keys[0]!, nodes)!;
      const [before, after] = [-1, 1].map(
        (step) => nodes.at((nodes.indexOf(owner) + step) % nodes.length)!,
      ) as [string, string];
      await d.act("crash", owner);
      d.say(
        `${owner}, the owner of "${keys[0]}", crashes. ${before} still takes it for its successor, but checks it regularly.`,
      );
      await d.until(() => d.state(before).successors[0] === after && d.state(after).predecessor === before);
      d.say(
        `${before} got no answer, and has moved on to its second successor, ${after}. The ring is closed again. Now ${asker} looks up the key.`,
      );
      await d.act("lookup", asker);
      const found = await lookUp(d, asker, keys[0]!);
      d.say(
        `The key now belongs to ${found.owner}. The keys of all other nodes have stayed where they were.`,
      );
    },
  },
];

const ring: Setup<Ring, Pointers> = {
  name: "ring",
  hint: 'Open a node and look up a key. Crash a node on the path, and look again. Turn on "maintenance" to see what keeps the ring intact.',
  groups: [{ nodes, shares: nodes.map(shareOf) }],
  latencyMs: 400,
  jitterMs: 10,
  fromMs: 24_000,
  toMs: 74_000,
  recoveryMs: 70_000,
  topics: ["maintenance", "lookups"],
  hidden: ["maintenance"],
  commands: [{ verb: "lookup", label: "Look up a key" }],
  work: { everyMs: 5_000 },
  stories,
  create: createRing,
};

// --- Multicast -------------------------------------------------------------------------------------------------------

interface Member {
  readonly isInGroup: boolean;
  readonly received: readonly number[];
}

/** Multicast places a node at the hash of another text than Chord does, so other names are far enough apart. */
const placeOf = (id: string): number => shareOf(`${id}/0`);
const hosts = "cal sue liz nia jen jan ida may flo joy eva meg jon jay".split(" ");
const group = "sports";

const rootAmong = (ids: readonly string[]): string | undefined =>
  ids.find((id) => placeOf(id) >= shareOf(group)) ?? ids[0];

function createTree({ note, isUp }: Context<Member>): Model<Multicast<number>, Member> {
  /** The parent with which each node last registered. */
  const parents = new Map<string, string>();
  const received = new Map<string, number[]>();
  let posts = 0;
  return {
    start(host) {
      received.delete(host.id);
      parents.delete(host.id);
      // The list of members would come from gossip.
      return createMulticast(host, {
        members: () => hosts.filter(isUp),
        codec: jsonCodec<number>(),
        refreshIntervalMs: refreshMs,
      });
    },
    observe(_, id) {
      const own = received.get(id);
      return {
        tone: own && (own.length > 0 ? "good" : "lead"),
        state: { isInGroup: own !== undefined, received: own ?? [] },
      };
    },
    describe: (_, { kind: { $case: type } }: { kind: OneOf }) =>
      type === "join" || type === "leave"
        ? { topic: "tree", what: `${type}s the tree` }
        : { topic: "posts", what: type === "post" ? "a post for the root" : "a post for the group" },
    sent({ topic, what, from, to }) {
      if (topic !== "tree") return;
      const leaves = what.startsWith("leave");
      if (leaves || parents.get(from) !== to) note(from, `${what} below ${to}`);
      if (leaves) parents.delete(from);
      else parents.set(from, to);
    },
    perform(verb, groups, id) {
      if (verb === "post") {
        note(id, `sends post ${++posts} to the group`);
        groups.send(group, posts);
      } else if (received.has(id)) note(id, "is in the group already");
      else {
        received.set(id, []);
        groups.join(group, (post) => {
          received.get(id)!.push(post);
          note(id, `receives post ${post}`);
        });
      }
    },
    overview() {
      const members = [...received].filter(([id]) => isUp(id));
      const twice = members.find(([, own]) => new Set(own).size < own.length);
      return {
        verdict: { ok: !twice, text: `${twice?.[0] ?? "No node"} has received a post twice.` },
        ticks: [{ share: shareOf(group), label: group }],
        arrows: [...parents].filter(([id]) => isUp(id)).map(([to, parent]) => ({ from: parent, to })),
        panels: [
          {
            kind: "table",
            title: `The group "${group}"`,
            about: `The owner of the group's name, ${rootAmong(hosts.filter(isUp)) ?? "if it runs"}, is the root of the tree. Arrows lead from parents to children.`,
            head: ["member", "parent", "received posts"],
            rows: members.map(([id, own]) => [id, parents.get(id) ?? "", own.slice(-6).join(", ")]),
          },
        ],
      };
    },
  };
}

const treeStory: Story<Member> = {
  name: "multicast",
  title: "Lookups form a tree",
  async play(d) {
    const members = [1, 2, 4, 10, 12].map((i) => hosts[i]!);
    for (const id of members) await d.act("join", id);
    d.say(
      `Five nodes (blue) join the group "${group}". Each registers with the next hop of a Chord lookup for that name, and that node does the same.`,
    );
    await d.wait(3_000);
    d.say(
      `The paths merge into a tree. Its root is ${rootAmong(hosts)}, the owner of the name. Now ${hosts[9]} sends a post to the root.`,
    );
    await d.act("post", hosts[9]!);
    await d.until(() => members.every((id) => d.state(id).received.length === 1));
    d.say(
      "The post has traveled down the tree, and each member (green) got it once. No node had to know who is in the group.",
    );
  },
};

const tree: Setup<Multicast<number>, Member> = {
  name: "multicast",
  hint: "Open a node to join the group or to post. Crash a node of the tree, even its root, and watch the repair.",
  groups: [{ nodes: hosts, shares: hosts.map(placeOf) }],
  latencyMs: 600,
  jitterMs: 10,
  fromMs: 100,
  toMs: 90_100,
  topics: ["tree", "posts"],
  commands: [
    { verb: "join", label: "Join the group" },
    { verb: "post", label: "Post to the group" },
  ],
  work: {
    everyMs: 3_000,
    next: (random, { state }) => [
      hosts.filter((id) => state(id)!.isInGroup).length < random.between(2, 6) ? "join" : "post",
    ],
  },
  stories: [treeStory],
  create: createTree,
};

export const setups: readonly Setup[] = [ring, tree];
