import {
  type CausalDelivery,
  compare,
  createCausalDelivery,
  createVectorClock,
  type VectorClock,
  type VersionVector,
  versionVector,
} from "@coterie/clocks";
import type { Channel } from "@coterie/host";
import { jsonCodec } from "@coterie/simulation";
import type { Tone } from "../recording.ts";
import type { Context, Model, Setup, Story } from "../run/setup.ts";

const nodes = ["ann", "bob", "cy"];
const rowsMax = 8;

type Counters = Record<string, number>;

const textOf = (stamp: VersionVector): string => `[${nodes.map((id) => stamp.get(id)).join(",")}]`;

// --- Stamps ----------------------------------------------------------------------------------------------------------

interface Letter {
  /** The number of the event that sent it. Only the checker uses it. */
  readonly event: number;
  readonly stamp: Counters;
}

interface Process {
  readonly clock: VectorClock;
  readonly channel: Channel<Letter>;
}

interface Event {
  readonly node: string;
  readonly what: string;
  readonly stamp: VersionVector;
  /** The numbers of all events from which a chain of steps and messages leads here, found without the clocks. */
  readonly causes: ReadonlySet<number>;
}

const relations: Readonly<Record<string, { readonly text: string; readonly tone: Tone | undefined }>> = {
  before: { text: "happened before", tone: "lead" },
  concurrent: { text: "is concurrent", tone: "warn" },
  equal: { text: "the latest", tone: undefined },
};

function createStamps({ note }: Context<Counters>): Model<Process, Counters> {
  const events: Event[] = [];
  let wrong: string | undefined;
  const lastOf = (id: string): Event | undefined => events.findLast(({ node }) => node === id);

  function add(node: string, what: string, stamp: VersionVector, sender?: Event): void {
    const causes = new Set([...(lastOf(node)?.causes ?? []), ...(sender?.causes ?? []), events.length]);
    for (const [i, other] of events.entries())
      if ((compare(other.stamp, stamp) === "before") !== causes.has(i))
        wrong ??= `The stamps ${textOf(other.stamp)} and ${textOf(stamp)} contradict the messages.`;
    events.push({ node, what, stamp, causes });
    note(node, `${what}: ${textOf(stamp)}`, textOf(stamp));
  }

  return {
    start({ id, transport }) {
      // A real process would read its last stamp from its disk.
      const clock = createVectorClock(id, lastOf(id)?.stamp);
      const channel = transport.open("letters", jsonCodec<Letter>());
      channel.receive((from, { event, stamp }) => {
        clock.receive(versionVector(stamp));
        add(id, `receives from ${from}`, clock.stamp(), events[event]);
      });
      return { clock, channel };
    },
    observe: ({ clock }) => ({ role: textOf(clock.stamp()), state: clock.stamp().toJSON() }),
    describe: (_, { stamp }: Letter) => ({
      topic: "messages",
      what: `stamp ${textOf(versionVector(stamp))}`,
      body: { stamp },
    }),
    perform(verb, { clock, channel }, id) {
      const to = verb.slice("to-".length);
      if (verb === "work") clock.tick();
      else channel.send(to, { event: events.length, stamp: clock.send().toJSON() });
      add(id, verb === "work" ? "works" : `sends to ${to}`, clock.stamp());
    },
    overview: () => ({
      verdict: {
        ok: !wrong,
        text: wrong ?? "For every pair of events, the stamps agree with the paths of the messages.",
      },
      panels: [
        {
          kind: "table",
          title: "Stamps",
          about:
            "A stamp counts the events of [ann, bob, cy]. One event happened before another if none of its counters is higher.",
          head: ["event", "stamp", "compared with the latest"],
          rows: events
            .slice(-rowsMax)
            .map(({ node, what, stamp }) => [
              `${node} ${what}`,
              textOf(stamp),
              relations[compare(stamp, events.at(-1)!.stamp)]!,
            ]),
        },
      ],
    }),
  };
}

const stampStories: Story<Counters>[] = [
  {
    name: "chain",
    title: "A chain of causes",
    async play(d) {
      d.say(
        "Each node has a counter for ann, one for bob and one for cy. At each of its events, a node adds 1 to its own counter.",
      );
      await d.wait(500);
      await d.act("to-bob", "ann");
      await d.wait(600);
      d.say("ann sends a message to bob. The message carries her counters, [1,0,0].");
      await d.until(() => d.state("bob").ann);
      d.say(
        "bob takes the higher value of each counter, and counts the arrival: [1,1,0]. Next, he writes to cy.",
      );
      await d.wait(1_200);
      await d.act("to-cy", "bob");
      await d.until(() => d.state("cy").ann);
      d.say(
        "cy has [1,2,1]. She never heard from ann, but her stamp shows that ann's event happened before hers.",
      );
    },
  },
  {
    name: "concurrent",
    title: "Concurrent events",
    async play(d) {
      d.say("ann will work, and cy will work two seconds later. No message passes between them.");
      await d.wait(500);
      await d.act("work", "ann");
      await d.wait(2_000);
      await d.act("work", "cy");
      d.say(
        "[1,0,0] and [0,0,1] each have a counter that is higher than in the other. The events are concurrent: neither can have caused the other, whatever the wall clock says.",
      );
      await d.wait(1_000);
      await d.act("to-bob", "ann");
      await d.wait(1_500);
      await d.act("to-bob", "cy");
      await d.until(() => d.state("bob").ann && d.state("bob").cy);
      d.say(
        "bob has heard from both. His stamp, [2,2,2], comes after all other events. A database uses this to tell an overwrite from a conflict.",
      );
    },
  },
];

const stamps: Setup<Process, Counters> = {
  name: "stamps",
  hint: "Open a node, and let it work or send. Try to create three events that are all concurrent, and then one that comes after all three.",
  topics: ["messages"],
  groups: [{ nodes }],
  latencyMs: 1_500,
  jitterMs: 50,
  fromMs: 100,
  toMs: 60_100,
  commands: [
    { verb: "work", label: "Work" },
    ...nodes.map((to) => ({
      verb: `to-${to}`,
      label: `Send to ${to}`,
      nodes: nodes.filter((id) => id !== to),
    })),
  ],
  work: { everyMs: 2_000 },
  stories: stampStories,
  create: createStamps,
};

// --- Causal delivery -------------------------------------------------------------------------------------------------

interface Post {
  readonly stamp: Counters;
  readonly text: string;
}

interface Member {
  readonly delivery: CausalDelivery<string>;
  readonly channel: Channel<Post>;
}

interface Chat {
  readonly shown: readonly string[];
  readonly waiting: number;
}

function createChat({ note, state }: Context<Chat>): Model<Member, Chat> {
  /** These survive a crash, as if each node had a disk. */
  const deliveries = new Map(nodes.map((id) => [id, createCausalDelivery<string>(id)]));
  const shown = new Map(nodes.map((id): [string, string[]] => [id, []]));
  /** For each post, the posts that its author had seen. */
  const causes = new Map<string, readonly string[]>();
  const posts = new Map(nodes.map((id): [string, Post[]] => [id, []]));
  let wrong: string | undefined;

  function show(id: string, text: string): void {
    const own = shown.get(id)!;
    if (!causes.get(text)!.every((cause) => own.includes(cause))) wrong ??= `${id} shows ${text} too early.`;
    own.push(text);
    note(id, `shows ${text}`, text.replace("post ", "#"));
  }

  return {
    start({ id, transport }) {
      const delivery = deliveries.get(id)!;
      const channel = transport.open("posts", jsonCodec<Post>());
      channel.receive((from, { stamp, text }) => {
        const ready = delivery.receive({ from, stamp: versionVector(stamp), payload: text });
        if (ready.length === 0 && !shown.get(id)!.includes(text)) note(id, `holds ${text} back`, "waits");
        for (const { payload } of ready) show(id, payload);
      });
      return { delivery, channel };
    },
    observe: ({ delivery }, id) => ({
      tone: delivery.held > 0 ? "warn" : undefined,
      role: textOf(delivery.delivered),
      note: delivery.held > 0 ? `holds ${delivery.held} back` : undefined,
      state: { shown: shown.get(id)!, waiting: delivery.held },
    }),
    describe: (_, { stamp, text }: Post) => ({
      topic: "posts",
      what: `${text}, stamp ${textOf(versionVector(stamp))}`,
    }),
    perform(verb, { delivery, channel }, id) {
      if (verb === "resend") {
        // A real author would learn from acknowledgements which posts are missing.
        for (const post of posts.get(id)!)
          for (const to of nodes) if (!shown.get(to)!.includes(post.text)) channel.send(to, post);
        return;
      }
      const text = `post ${causes.size + 1}`;
      causes.set(text, [...shown.get(id)!]);
      const stamp = delivery.broadcast(text).stamp.toJSON();
      for (const to of nodes) if (to !== id) channel.send(to, { stamp, text });
      posts.get(id)!.push({ stamp, text });
      show(id, text);
    },
    overview: () => ({
      verdict: {
        ok: !wrong,
        text: wrong ?? "No node shows a post before the posts that its author had seen.",
      },
      panels: [
        {
          kind: "table",
          title: "The chat on each node",
          about: "Here, a stamp counts the posts of [ann, bob, cy] that a node has shown.",
          head: ["node", "shows", "holds back"],
          rows: nodes.map((id) => [
            id,
            state(id)!.shown.slice(-rowsMax).join(", "),
            String(state(id)!.waiting),
          ]),
        },
      ],
    }),
  };
}

const overtaken: Story<Chat> = {
  name: "delivery",
  title: "An answer overtakes its question",
  async play(d) {
    d.say("ann will post a question to a chat, and bob will answer it.");
    await d.wait(500);
    await d.act("post", "ann");
    const [late] = await d.untilSent(({ to }) => to === "cy");
    await d.act("delay", late!.id);
    d.say("The question, post 1, is delayed on its way to cy.");
    await d.until(() => d.state("bob").shown.length === 1);
    await d.wait(1_000);
    await d.act("post", "bob");
    await d.until(() => d.state("cy").waiting === 1);
    d.say(
      "The answer reaches cy first. Its stamp, [1,1,0], says that bob had seen a post of ann. cy lacks that post, so she holds the answer back.",
    );
    await d.until(() => d.state("cy").shown.length === 2);
    d.say("The question has arrived. cy shows it, and then the answer. This is causal delivery.");
  },
};

const delivery: Setup<Member, Chat> = {
  ...stamps,
  name: "delivery",
  hint: "Open a node and post. Then open a message and delay it. If you drop one, later posts wait until you send the missing posts again.",
  topics: ["posts"],
  commands: [
    { verb: "post", label: "Post" },
    { verb: "resend", label: "Send missing posts again", isJoint: true },
  ],
  work: { everyMs: 2_000 },
  stories: [overtaken],
  create: createChat,
};

export const setups: readonly Setup[] = [stamps, delivery];
