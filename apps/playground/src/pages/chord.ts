import { type Chord, createChord, createMulticast, type Multicast } from "@coterie/dht";
import { murmur3 } from "@coterie/hashing";
import { jsonCodec } from "@coterie/simulation";
import type { Verdict } from "../recording.ts";
import { type Context, type Description, type Director, listOf, type Model, type OneOf, type Setup, type Story } from "../run/setup.ts";

interface Node {
  /** A ring also has `neighbours`, which tables use. */
  readonly ring: Chord & { readonly neighbours: { readonly before: readonly string[]; readonly after: readonly string[] } };
  readonly groups: Multicast<number>;
}

interface State {
  readonly predecessor: string | null;
  readonly successors: readonly string[];
  readonly lastLookup: Lookup | null;
  readonly isInGroup: boolean;
  readonly received: readonly number[];
}

interface Lookup {
  readonly key: string;
  readonly path: readonly string[];
  readonly owner: string;
}

/** The identifier that @coterie/dht gives to a name. The checker uses it to find owners without the ring. */
const identifierOf = (name: string): number => (murmur3.string!(name, 0) % 2 ** 26) * 2 ** 26 + (murmur3.string!(name, 0x9e3779b9) % 2 ** 26);
const shareOf = (name: string): number => identifierOf(name) / 2 ** 52;

/** In the order of the ring. These names are far enough apart to be drawn. */
const nodes = "ned leo tom ron ben ed rod joy roy eli wes zed noa dee".split(" ");
const keys = ["plum", "cherry", "melon", "berry", "kiwi", "grape", "fig"];
const group = "news";
const refreshMs = 4_000;

const ownerOf = (key: string, among: readonly string[]): string | undefined => among.find((id) => shareOf(id) >= shareOf(key)) ?? among[0];

function create({ note, now, isUp, state }: Context<State>): Model<Node, State> {
  const lookups: (Lookup & { readonly isRight: boolean })[] = [];
  /** The questions of the latest lookup, and the numbers of their requests. */
  let current: { key: string; from: string; asked: string[]; owner?: string } | undefined;
  const requests = new Set<unknown>();
  const parents = new Map<string, { readonly parent: string; readonly at: number }>();
  const received = new Map<string, number[]>();
  let [started, posts] = [0, 0];

  function describe(channel: string, { number, kind }: { number?: number; kind: OneOf<unknown> }): Description {
    const { $case: type, value } = kind;
    if (channel.startsWith("multicast")) {
      if (type === "join" || type === "leave") return { topic: "tree", what: `${type}s the tree` };
      return { topic: "multicast", what: type === "post" ? "a post for the root" : "a post for the group" };
    }
    const key = type === "find" ? keys.find((one) => identifierOf(one) === value) : undefined;
    if (key) requests.add(number);
    if (key) return { topic: "lookups", what: `who is closer to ${key}?` };
    if (type === "hop" && requests.delete(number)) return { topic: "lookups", what: "names the next nodes" };
    return { topic: "maintenance", what: type === "find" || type === "hop" ? "refreshes a finger" : "checks a neighbor" };
  }

  function verdict(): Verdict {
    const twice = nodes.find((id) => new Set(received.get(id)).size < (received.get(id)?.length ?? 0));
    if (twice) return { ok: false, text: `${twice} has received a post twice.` };
    const last = lookups.at(-1);
    if (last?.isRight === false)
      return { ok: false, text: `The last lookup named ${last.owner}, which is not the first running node after ${last.key}. Chord allows that until the ring is repaired.` };
    return { ok: true, text: `${last ? "The last lookup found the first running node after its key. " : ""}No node has received a post twice.` };
  }

  return {
    start(host) {
      received.delete(host.id);
      const founders = Object.fromEntries(nodes.map((id) => [id, `sim://${id}`]));
      const ring = createChord(host, { founders, successors: 2, stabilizeIntervalMs: refreshMs, requestTimeoutMs: 1_000, timeoutMs: 20_000 });
      // The list of members would come from gossip.
      const groups = createMulticast(host, { members: () => nodes.filter(isUp), codec: jsonCodec<number>(), refreshIntervalMs: refreshMs });
      return { ring: ring as Node["ring"], groups };
    },
    observe({ ring }, id) {
      const { before, after } = ring.neighbours;
      const own = received.get(id);
      const lastLookup = lookups.findLast(({ path }) => path[0] === id) ?? null;
      return {
        tone: own ? (own.length > 0 ? "good" : "lead") : undefined,
        state: { predecessor: before[0] ?? null, successors: after, lastLookup, isInGroup: own !== undefined, received: own ?? [] },
      };
    },
    describe,
    sent({ topic, what, from, to }) {
      if (topic === "lookups" && current?.from === from && what.endsWith(`${current.key}?`)) {
        current.asked.push(to);
        note(from, `asks ${to} for ${current.key}`);
      }
      if (topic !== "tree") return;
      const isNew = parents.get(from)?.parent !== to;
      if (what.startsWith("leave")) parents.delete(from);
      else parents.set(from, { parent: to, at: now() });
      if (isNew || what.startsWith("leave")) note(from, `${what} below ${to}`);
    },
    async perform(verb, { ring, groups }, id) {
      current = undefined;
      if (verb === "post") {
        note(id, `sends post ${++posts} to the group`);
        return groups.send(group, posts);
      }
      if (verb === "join") {
        if (received.has(id)) return note(id, "is in the group already");
        received.set(id, []);
        return groups.join(group, (post) => {
          received.get(id)!.push(post);
          note(id, `receives post ${post}`);
        });
      }
      const key = keys[started++ % keys.length]!;
      const own: NonNullable<typeof current> = { key, from: id, asked: [] };
      current = own;
      note(id, `looks up ${key}`);
      const { owners, path } = await ring.lookup(key);
      own.owner = owners[0]!;
      lookups.push({ key, path, owner: own.owner, isRight: own.owner === ownerOf(key, nodes.filter(isUp)) });
      note(id, `finds that ${own.owner} owns ${key}`);
    },
    overview() {
      const hops = current ? [current.from, ...current.asked, ...(current.owner ? [current.owner] : [])] : [];
      const tree = [...parents].filter(([id, { at }]) => isUp(id) && now() - at < 3 * refreshMs);
      const members = nodes.filter((id) => isUp(id) && state(id)!.isInGroup);
      const label = current?.key ?? (members.length > 0 ? group : undefined);
      return {
        verdict: verdict(),
        ticks: label ? [{ share: shareOf(label), label }] : [],
        arrows: [
          ...tree.map(([to, { parent }]) => ({ from: parent, to, looks: "tree" })),
          ...hops.slice(1).flatMap((to, i) => (to === hops[i] ? [] : [{ from: hops[i]!, to, looks: "" }])),
        ],
        panels: [
          {
            kind: "table",
            title: "Lookups",
            about: "Nodes and keys are hashed onto the ring. A key belongs to the first node after it, clockwise.",
            head: ["key", "path", "owner"],
            rows: lookups.slice(-4).map(({ key, path, owner }) => [key, path.join(" → "), owner]),
          },
          {
            kind: "table",
            title: `The group "${group}"`,
            about: `The owner of the group's name, ${ownerOf(group, nodes.filter(isUp))}, is the root of the tree.`,
            head: ["member", "parent", "received posts"],
            rows: members.map((id) => [id, parents.get(id)?.parent ?? "", state(id)!.received.join(", ")]),
          },
        ],
      };
    },
  };
}

async function lookUp(d: Director<State>, id: string, key: string): Promise<Lookup> {
  await d.until(() => d.state(id).lastLookup?.key === key);
  return d.state(id).lastLookup!;
}

const asker = nodes[0]!;

const stories: Story<State>[] = [
  {
    name: "lookup",
    title: "Look up a key",
    async play(d) {
      await d.act("lookup", asker);
      d.say(`${asker} looks for the owner of "${keys[0]}". It knows only its neighbors and its fingers: the nodes half of the ring away, a quarter away, an eighth, and so on.`);
      await d.untilSent(({ topic, from }) => topic === "lookups" && from !== asker);
      d.say(`${asker} has asked the finger that is closest before the key. That node answers with its own closest finger.`);
      const { owner, path } = await lookUp(d, asker, keys[0]!);
      d.say(`${owner} owns the key. ${asker} had to ask only ${listOf(path.slice(1))}. Each hop covers about half of the remaining distance, so a million nodes need at most about 20 hops.`);
    },
  },
  {
    name: "repair",
    title: "The owner crashes",
    async play(d) {
      const owner = ownerOf(keys[0]!, nodes)!;
      const [before, after] = [-1, 1].map((step) => nodes.at((nodes.indexOf(owner) + step) % nodes.length)!) as [string, string];
      await d.act("crash", owner);
      d.say(`${owner}, the owner of "${keys[0]}", crashes. ${before} still takes it for its successor, but checks it regularly.`);
      await d.until(() => d.state(before).successors[0] === after && d.state(after).predecessor === before);
      d.say(`${before} got no answer, and has moved on to its second successor, ${after}. The ring is closed again. Now ${asker} looks up the key.`);
      await d.act("lookup", asker);
      const found = await lookUp(d, asker, keys[0]!);
      d.say(`The key now belongs to ${found.owner}. The keys of all other nodes have stayed where they were.`);
    },
  },
  {
    name: "multicast",
    title: "Lookups form a tree",
    async play(d) {
      const members = [1, 2, 4, 10, 12].map((i) => nodes[i]!);
      for (const id of members) await d.act("join", id);
      d.say(`Five nodes (blue) join the group "${group}". Each registers with the next hop of a lookup for that name, and that node does the same.`);
      await d.wait(3_000);
      d.say(`The paths merge into a tree. Its root is ${ownerOf(group, nodes)}, the owner of the name. Now ${asker} sends a post to the root.`);
      await d.act("post", asker);
      await d.until(() => members.every((id) => d.state(id).received.length === 1));
      d.say("The post has traveled down the tree, and each member (green) got it once. No node had to know all the members.");
    },
  },
];

const chord: Setup<Node, State> = {
  name: "chord",
  hint: 'Open a node to look up a key, to join the group or to post. Crash a node of the tree, and watch the repair. Turn on "maintenance" to see what keeps the ring intact.',
  groups: [{ nodes, shares: nodes.map(shareOf) }],
  latencyMs: 400,
  jitterMs: 10,
  fromMs: 24_000,
  toMs: 64_000,
  hidden: ["maintenance"],
  commands: [
    { verb: "lookup", label: "Look up a key" },
    { verb: "join", label: "Join the group" },
    { verb: "post", label: "Post to the group" },
  ],
  stories,
  create,
};

export const setups: readonly Setup[] = [chord];
