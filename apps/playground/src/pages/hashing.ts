import { HashRing, type Placement, Rendezvous } from "@coterie/hashing";
import type { Channel, Host } from "@coterie/host";
import { jsonCodec } from "@coterie/simulation";
import type { Cell, Panel } from "../recording.ts";
import {
  type Context,
  type Director,
  listOf,
  type Model,
  names,
  type Setup,
  type Story,
} from "../run/setup.ts";

const router = "app";
const servers = names("s", 5);
const shownKeys = ["apple", "cherry", "fig", "grape", "lemon", "mango", "olive", "peach", "plum"];
const allKeys = names("key ", 1_000);
const pingMs = 2_000;

type Message =
  { readonly type: "ping" | "pong" } | { readonly type: "get"; readonly key: string; readonly by: string };

interface Node {
  readonly channel: Channel<Message>;
}

/** The router knows the servers. A server knows nothing about the placement. */
interface State {
  readonly servers?: readonly string[];
  readonly requests?: number;
}

/** The owners of all keys, before and after the last change of the servers. */
interface Method {
  readonly name: string;
  readonly place: (members: readonly string[]) => Placement;
  now: Placement;
  before: Placement;
}

const percent = (keys: readonly string[]): string => `${Math.round((100 * keys.length) / allKeys.length)} %`;
const movedBy = ({ now, before }: Method, keys: readonly string[]): string[] =>
  keys.filter((key) => now.owner(key) !== before.owner(key));

function create(virtualNodes: number, { note }: Context<State>): Model<Node, State> {
  const options = { virtualNodes, arcs: 1_024 };
  const methodOf = (name: string, place: Method["place"]): Method => ({
    name,
    place,
    now: place(servers),
    before: place(servers),
  });
  const ring = methodOf("ring", (ids) => new HashRing(ids, options));
  const rendezvous = methodOf("rendezvous", (ids) => new Rendezvous(ids));
  const methods = [ring, rendezvous];
  const requests = new Map<string, number>();
  let members: readonly string[] = servers;
  let lookups = 0;
  let wrong: string | undefined;

  function change(server: string, isAlive: boolean): void {
    // The router keeps its last server, because every key needs an owner.
    if (members.includes(server) === isAlive || (!isAlive && members.length === 1)) return;
    members = servers.filter((id) => (id === server ? isAlive : members.includes(id)));
    for (const method of methods) {
      [method.before, method.now] = [method.now, method.place(members)];
      if (
        movedBy(method, allKeys).some((key) => (isAlive ? method.now : method.before).owner(key) !== server)
      )
        wrong ??= `The ${method.name} has moved a key between two other servers than ${server}.`;
    }
    note(router, `${isAlive ? "adds" : "removes"} ${server}`, `${isAlive ? "+" : "−"}${server}`);
  }

  /** The router pings all servers, and removes those that miss two pings. */
  function watch({ clock }: Host, channel: Channel<Message>): void {
    const missed = new Map(servers.map((id) => [id, 0]));
    channel.receive((from) => {
      missed.set(from, 0);
      change(from, true);
    });
    const ping = (): void => {
      for (const [id, count] of missed) {
        if (count >= 2) change(id, false);
        missed.set(id, count + 1);
        channel.send(id, { type: "ping" });
      }
      clock.wake(clock.now() + pingMs, ping);
    };
    ping();
  }

  function panels(): Panel[] {
    const rankingOf = (key: string): Cell[] => {
      const [owner, ...next] = rendezvous.now.owners(key, members.length);
      const before = rendezvous.before.owner(key);
      return [
        key,
        before === owner ? owner! : { text: `${owner}, was ${before}`, tone: "warn" },
        next.join(" "),
      ];
    };
    const shareOf = ({ now }: Method, id: string): string =>
      percent(allKeys.filter((key) => now.owner(key) === id));
    return [
      {
        kind: "table",
        title: "Shares of 1,000 keys",
        head: ["", ...servers, "moved"],
        rows: methods.map((method) => [
          method.name,
          ...servers.map((id) => shareOf(method, id)),
          percent(movedBy(method, allKeys)),
        ]),
      },
      {
        kind: "ring",
        title: "Consistent hashing",
        about: `Each server has ${virtualNodes === 1 ? "one point" : `${virtualNodes} points`} on a ring. A key belongs to the closest point. Underlined keys have just moved.`,
        all: servers,
        members,
        options,
        keys: shownKeys,
        moved: movedBy(ring, shownKeys),
      },
      {
        kind: "table",
        title: "Rendezvous hashing",
        about: "Each key ranks all servers by a hash of key and server, and belongs to the first.",
        head: ["key", "owner", "next choices"],
        rows: shownKeys.slice(0, 7).map(rankingOf),
      },
    ];
  }

  return {
    start(host) {
      const channel = host.transport.open("cache", jsonCodec<Message>());
      if (host.id === router) watch(host, channel);
      else
        channel.receive((from, { type }) => {
          if (type === "ping") channel.send(from, { type: "pong" });
          else requests.set(host.id, (requests.get(host.id) ?? 0) + 1);
        });
      return { channel };
    },
    observe: (_, id) =>
      id === router
        ? {
            tone: "lead",
            role: "router",
            note: `uses ${members.length} of ${servers.length} servers`,
            state: { servers: members },
          }
        : { role: "server", state: { requests: requests.get(id) ?? 0 } },
    describe: (_, message: Message) =>
      message.type === "get"
        ? { topic: `by ${message.by}`, what: `get ${message.key}` }
        : { topic: "pings", what: message.type },
    perform(_, { channel }) {
      const key = shownKeys[lookups++ % shownKeys.length]!;
      for (const { name, now } of methods) channel.send(now.owner(key), { type: "get", key, by: name });
      note(
        router,
        `finds ${key} on ${listOf(methods.map(({ name, now }) => `${now.owner(key)} by ${name}`))}`,
        key,
      );
    },
    overview: () => ({
      verdict: {
        ok: !wrong,
        text: wrong ?? "Keys have moved only from a server that left, or to a server that joined.",
      },
      panels: panels(),
    }),
  };
}

const untilServers = (d: Director<State>, count: number): Promise<void> =>
  d.until(() => d.state(router).servers!.length === count);

const failure: Story<State> = {
  name: "failure",
  title: "A server fails and returns",
  async play(d) {
    d.say(
      "The router computes the owner of a key from the list of servers alone. With one point for each server, the ring is uneven. We crash s3, and the router needs a moment to notice.",
    );
    await d.wait(500);
    await d.act("crash", "s3");
    await untilServers(d, 4);
    d.say(
      "The router has removed s3, and only the keys of s3 have moved. On the ring, its two neighbors get all of them. With rendezvous hashing, each key goes to its second choice, so all servers share the load. Next, s3 restarts.",
    );
    await d.wait(3_000);
    await d.act("restart", "s3");
    await untilServers(d, 5);
    d.say(
      "s3 is back and gets exactly its old keys. With hash(key) modulo the number of servers, four of five keys would have moved each time.",
    );
  },
};

const points: Story<State> = {
  name: "points",
  title: "More points even out the ring",
  async play(d) {
    d.say(
      "Now each server has 32 points on the ring, called virtual nodes. The shares are much closer to 20 %. Again, we crash s3.",
    );
    await d.wait(500);
    await d.act("crash", "s3");
    await untilServers(d, 4);
    d.say(
      "The many small arcs of s3 had different neighbors, so all servers take a part. A ring needs memory for its points. Rendezvous hashing needs none, but computes one hash for each server in every lookup.",
    );
  },
};

const setupOf = (name: string, virtualNodes: number, story: Story<State>): Setup<Node, State> => ({
  name,
  hint: "Crash servers, or cut their links to the router, and watch which keys move. The router removes a server that misses two pings.",
  topics: ["pings", "by ring", "by rendezvous"],
  groups: [{ nodes: [router, ...servers] }],
  latencyMs: 500,
  jitterMs: 30,
  fromMs: 100,
  toMs: 90_100,
  commands: [{ verb: "get", label: "Look up a key", nodes: [router], isJoint: true }],
  work: { everyMs: 4_000 },
  stories: [story],
  create: (context) => create(virtualNodes, context),
});

export const setups: readonly Setup[] = [
  setupOf("one-point", 1, failure),
  setupOf("many-points", 32, points),
];
