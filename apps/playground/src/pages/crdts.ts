import { createDocument, type Document, decodeDocument, schema, type ValueOf } from "@coterie/crdt";
import type { Channel } from "@coterie/host";
import { jsonCodec } from "@coterie/simulation";
import type { Verdict } from "../recording.ts";
import type { Context, Director, Model, Setup, Story } from "../run/setup.ts";

const nodes = ["ann", "bob", "cy"];
const words: Readonly<Record<string, string>> = { ann: "big", bob: "new", cy: "red" };
const resendMs = 5_000;

const shape = schema.map({ likes: schema.counter(), cart: schema.orSet<string>(), text: schema.text() });
type Content = ValueOf<typeof shape>;

/** A replica sends all its changes in each message. Merging them twice, or in any order, gives the same result. */
interface Update {
  readonly bytes: readonly number[];
  /** The numbers of the edits that it contains. Only the checker uses them. */
  readonly edits: readonly number[];
}

interface Replica {
  readonly document: Document<typeof shape>;
  readonly edits: Set<number>;
  readonly channel: Channel<Update>;
}

const empty = () => createDocument(shape, { unsafeReplicaId: "empty" });

const first = empty();
const nothing = first.version();
first.root.text.insert(0, "a car");
const beginning = first.encode();

function contentOf(bytes: readonly number[]): Content {
  const document = createDocument(shape, { unsafeReplicaId: "reader" });
  document.apply(Uint8Array.from(bytes));
  return document.value();
}

function create({ note, state }: Context<Content>): Model<Replica, Content> {
  /** The last replica of each node. After a crash it stands in for the node's disk. */
  const replicas = new Map<string, Replica>();
  let count = 0;

  function send(id: string, { document, edits, channel }: Replica): void {
    const update = { bytes: [...document.updateSince(nothing)], edits: [...edits] };
    for (const to of nodes) if (to !== id) channel.send(to, update);
  }

  function verdict(): Verdict {
    const contents = Map.groupBy(nodes, (id) => [...replicas.get(id)!.edits].sort().join());
    for (const ids of contents.values())
      if (new Set(ids.map((id) => JSON.stringify(state(id)))).size > 1)
        return { ok: false, text: `${ids.join(" and ")} have seen the same edits, but differ.` };
    const text =
      contents.size === 1
        ? "All replicas have seen the same edits, and are equal."
        : "Some edits are still missing on some replicas. Replicas with the same edits are equal.";
    return { ok: true, text };
  }

  return {
    start({ id, epoch, transport, clock }) {
      const before = replicas.get(id);
      const document = decodeDocument(shape, before?.document.encode() ?? beginning, {
        unsafeReplicaId: `${id}.${epoch}`,
      });
      const replica = {
        document,
        edits: new Set(before?.edits),
        channel: transport.open("updates", jsonCodec<Update>()),
      };
      replicas.set(id, replica);
      replica.channel.receive((from, { bytes, edits }) => {
        document.apply(Uint8Array.from(bytes));
        if (edits.some((edit) => !replica.edits.has(edit))) note(id, `merges the changes from ${from}`);
        for (const edit of edits) replica.edits.add(edit);
      });
      const resend = (): void => {
        if (replica.edits.size > 0) send(id, replica);
        clock.wake(clock.now() + resendMs, resend);
      };
      clock.wake(clock.now() + (resendMs * (nodes.indexOf(id) + 1)) / nodes.length, resend);
      return replica;
    },
    observe: ({ document, edits }) => ({
      role: `${edits.size} edit${edits.size === 1 ? "" : "s"}`,
      state: document.value(),
    }),
    describe: (_, { bytes, edits }: Update) => ({
      topic: "updates",
      what: `its state, with ${edits.length} edit${edits.length === 1 ? "" : "s"}`,
      body: { bytes: bytes.length, content: contentOf(bytes) },
    }),
    perform(verb, replica, id) {
      const { likes, cart, text } = replica.document.root;
      if (verb === "like") likes.add(1);
      else if (verb === "add") cart.add("milk");
      else if (verb === "remove") cart.delete("milk");
      else text.insert(2, `${words[id]} `);
      const said = { like: "+1", add: "+milk", remove: "−milk" }[verb] ?? `"${words[id]}"`;
      note(id, `edits: ${said}`, said);
      replica.edits.add(++count);
      send(id, replica);
    },
    overview: () => ({
      verdict: verdict(),
      panels: [
        {
          kind: "table",
          title: "The document on each replica",
          about: "Each replica sends its state after an edit, and again every five seconds.",
          head: ["replica", "likes (counter)", "cart (set)", "text"],
          rows: nodes.map((id) => [
            id,
            String(state(id)!.likes),
            state(id)!.cart.join() || "empty",
            state(id)!.text,
          ]),
        },
      ],
    }),
  };
}

const allHave = (d: Director<Content>, holds: (content: Content) => boolean): Promise<void> =>
  d.until(() => nodes.every((id) => holds(d.state(id))));

const stories: Story<Content>[] = [
  {
    name: "counter",
    title: "Count during a partition",
    async play(d) {
      await d.act("cut", "cy");
      d.say("cy is offline. All three replicas will count likes anyway.");
      for (const id of ["ann", "cy", "bob", "cy"]) {
        await d.wait(900);
        await d.act("like", id);
      }
      await d.until(() => d.state("ann").likes === 2);
      d.say(
        "Both sides show 2 likes, but they are different likes. The counter remembers which replica added what. Now cy comes back.",
      );
      await d.act("heal", "cy");
      await allHave(d, ({ likes }) => likes === 4);
      d.say("All replicas show 4. They keep sending their states, but a merge never counts a like twice.");
    },
  },
  {
    name: "set",
    title: "An addition wins",
    async play(d) {
      d.say("ann will put milk into a shared cart.");
      await d.act("add", "ann");
      await allHave(d, ({ cart }) => cart.length === 1);
      await d.act("cut", "cy");
      await d.wait(500);
      await d.act("add", "cy");
      await d.wait(1_000);
      await d.act("remove", "bob");
      await d.until(() => d.state("ann").cart.length === 0);
      d.say(
        "cy went offline and added milk again. Later, bob removed the milk. Which edit wins when cy comes back?",
      );
      await d.act("heal", "cy");
      await allHave(d, ({ cart }) => cart.length === 1);
      d.say(
        "The milk stays. A removal removes only the additions that its replica has seen, and bob had not seen the one by cy.",
      );
    },
  },
  {
    name: "text",
    title: "Type at the same place",
    async play(d) {
      d.say('All three will insert a word into "a car", at the same position and at the same time.');
      await d.wait(500);
      for (const id of nodes) await d.act("type", id);
      await d.wait(500);
      d.say(
        "Each replica shows its own word at once. The edits will arrive in a different order on each replica.",
      );
      await allHave(d, ({ text }) => text.length === "a big new red car".length);
      d.say(
        `All replicas show "${d.state("ann").text}". Each character remembers its neighbors, and one rule orders the ties, so the words do not get mixed.`,
      );
    },
  },
];

const crdts: Setup<Replica, Content> = {
  name: "crdts",
  hint: "Open a replica and edit. Cut links, or drop and delay messages, and try to make the replicas disagree for good.",
  topics: ["updates"],
  groups: [{ nodes }],
  latencyMs: 1_200,
  jitterMs: 100,
  fromMs: 100,
  toMs: 90_100,
  commands: [
    { verb: "like", label: "Like" },
    { verb: "add", label: "Add milk" },
    { verb: "remove", label: "Remove milk" },
    { verb: "type", label: "Type a word" },
  ],
  work: { everyMs: 4_000 },
  stories,
  create,
};

export const setups: readonly Setup[] = [crdts];
