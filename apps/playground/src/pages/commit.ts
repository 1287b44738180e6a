import {
  type Coordinator,
  type CoordinatorOptions,
  createCoordinator,
  keyValueSession,
  openKeyValues,
  type StepState,
} from "@coterie/commit";
import type { Cell, Look, Tone, Verdict } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  listOf,
  type Model,
  names,
  type OneOf,
  type Setup,
  type Story,
} from "../run/setup.ts";

interface State {
  /** The state of the latest transaction. */
  readonly transaction: StepState | "idle";
  readonly holdsLock: boolean;
}

/** One protocol, on a coordinator and three participants. */
interface Side {
  readonly title: string;
  readonly termination: NonNullable<CoordinatorOptions["termination"]>;
  readonly coordinator: string;
  readonly participants: readonly string[];
}

const [as, bs] = [names("a", 3), names("b", 3)];

const tones: Partial<Record<State["transaction"], Tone>> = {
  prepared: "warn",
  "in-doubt": "warn",
  committed: "good",
  aborted: "bad",
};

function describe(channel: string, message: { kind?: OneOf<unknown> }): Description {
  if (channel !== "commit") return { topic: "work", what: "the transaction's write, or its answer" };
  const { $case: type, value } = message.kind!;
  const verb = (commits: unknown): string => (commits ? "commit" : "abort");
  const words: Readonly<Record<string, readonly [topic: string, what: string]>> = {
    prepare: ["votes", "can you commit?"],
    yes: ["votes", "votes yes"],
    no: ["votes", "votes no"],
    wait: ["votes", "keep waiting"],
    decision: ["decisions", verb(value)],
    outcome: ["decisions", verb(value)],
    done: ["decisions", "done"],
    followed: ["decisions", "all are done"],
    attempt: ["third phase", `prepare to ${verb((value as { commit?: boolean }).commit)}`],
    attempted: ["third phase", "ready for the decision"],
    ask: ["recovery", "do you know the decision?"],
    elect: ["recovery", "I take over: what is your state?"],
    standing: ["recovery", "reports its state"],
  };
  const [topic, what] = words[type] ?? ["recovery", type];
  return { topic, what };
}

function create(sides: readonly Side[], { note, isUp }: Context<State>): Model<Coordinator, State> {
  const sideOf = (id: string): Side =>
    sides.find((side) => side.coordinator === id || side.participants.includes(id))!;
  /** The state of each transaction at each node, oldest first. */
  const steps = new Map<string, Map<string, StepState>>();
  const latest = new Map<Side, string>();
  let orders = 0;

  function stateOf(id: string): State {
    const side = sideOf(id);
    const locks = (step: string): boolean => ["working", "preparing", "prepared"].includes(step);
    const own = [...steps.values()].map((states) => states.get(id));
    // A blocked transaction matters more than the later ones, which wait for its lock.
    const transaction = own.includes("prepared")
      ? "prepared"
      : (steps.get(latest.get(side) ?? "")?.get(id) ?? "idle");
    return { transaction, holdsLock: id !== side.coordinator && locks(transaction) };
  }

  function verdict(): Verdict {
    /** The first violation of each side. One side must not hide the other. */
    const wrong = new Map<Side, string>();
    for (const states of steps.values()) {
      const having = (step: StepState): string[] =>
        [...states.keys()].filter((id) => states.get(id) === step);
      const [committed, aborted] = [having("committed"), having("aborted")];
      if (committed.length === 0 || aborted.length === 0) continue;
      const side = sideOf(committed[0]!);
      if (!wrong.has(side))
        wrong.set(
          side,
          `${side.title} is not atomic: ${listOf(committed.sort())} committed, but ${listOf(aborted)} aborted.`,
        );
    }
    if (wrong.size > 0) return { ok: false, text: [...wrong.values()].join(" ") };
    return { ok: true, text: "No transaction has committed on one node and aborted on another." };
  }

  function cellOf(id: string): Cell {
    const { transaction, holdsLock } = stateOf(id);
    return isUp(id)
      ? { text: `${transaction}${holdsLock ? ", locked" : ""}`, tone: tones[transaction] }
      : "down";
  }

  return {
    async start(host) {
      const side = sideOf(host.id);
      const participants =
        host.id === side.coordinator ? [] : [await openKeyValues(host, { name: "orders" })];
      const node = await createCoordinator(host, {
        participants,
        termination: side.termination,
        timeoutMs: 30_000,
        resendIntervalMs: 3_000,
      });
      // A crash ends the work that was not prepared.
      for (const states of steps.values())
        if (["working", "voting", "deciding", "preparing"].includes(states.get(host.id) ?? ""))
          states.delete(host.id);
      node.on("step", ({ transaction, state }) => {
        if (!steps.has(transaction)) {
          steps.set(transaction, new Map());
          latest.set(side, transaction);
        }
        steps.get(transaction)!.set(host.id, state);
        if (tones[state]) note(host.id, state === "in-doubt" ? "is in doubt" : `has ${state}`);
      });
      return node;
    },
    observe(_, id): Look<State> {
      const state = stateOf(id);
      const role = state.transaction;
      const note = id === sideOf(id).coordinator ? "coordinator" : state.holdsLock ? "locked" : undefined;
      return { tone: tones[role], role, note, state };
    },
    describe,
    async perform(_, node, id) {
      const order = ++orders;
      note(id, "begins a transaction");
      const { status } = await node.transaction(async (tx) => {
        const stores = sideOf(id).participants.map((node) =>
          tx.on({ node, name: "orders", session: keyValueSession }),
        );
        await Promise.all(stores.map((store) => store.put("last order", order)));
      });
      note(id, `answers its caller: ${status}`);
    },
    overview: () => ({
      verdict: verdict(),
      panels: [
        {
          kind: "table",
          title: "The transaction",
          about:
            "A prepared participant has voted yes. It has promised to follow the decision, and keeps its lock until then.",
          head: ["", ...sides.map(({ title }) => title)],
          rows: [
            ["coordinator", ...sides.map(({ coordinator }) => cellOf(coordinator))],
            ...as.map((_, i) => [
              `participant ${i + 1}`,
              ...sides.map(({ participants }) => cellOf(participants[i]!)),
            ]),
          ],
        },
      ],
    }),
  };
}

const allAre = (d: Director<State>, ids: readonly string[], ...states: string[]): Promise<void> =>
  d.until(() => ids.every((id) => states.includes(d.state(id).transaction)));

const blocking: Story<State>[] = [
  {
    name: "blocks",
    title: "The coordinator crashes",
    async play(d) {
      d.say(
        "The same transaction will run twice: with two-phase commit (2PC) under A, and with three-phase commit (3PC) under B.",
      );
      await d.act("begin");
      await d.untilSent(({ what }) => what === "can you commit?");
      d.say(
        "Each participant has made the change, and has locked the data. The coordinators now ask for votes.",
      );
      await d.untilSent(({ what }) => what === "votes yes");
      d.say(
        "All vote yes. A yes is a promise: the participant may no longer abort on its own. Now both coordinators crash.",
      );
      await d.act("crash", "A");
      await d.act("crash", "B");
      await allAre(d, bs, "committed", "aborted");
      d.say(
        `In 3PC, a majority must record a decision before any node applies it. So b1, b2 and b3 could ask each other, and have safely ${d.state("b1").transaction} without B.`,
      );
      await d.untilSent(({ from, what }) => as.includes(from) && what === "do you know the decision?");
      d.say(
        "In 2PC, the coordinator decides alone. a1, a2 and a3 ask each other, but none of them knows whether A has decided. They must keep their locks and wait: 2PC blocks.",
      );
      await d.act("restart", "A");
      await allAre(d, as, "aborted");
      d.say(
        "Only the restart of A ends the wait. A finds no decision on its disk, so the transaction aborts. The next story shows why the participants could not guess that.",
      );
    },
  },
  {
    name: "guess",
    title: "Why 2PC cannot guess",
    async play(d) {
      d.say("This time, the coordinators will crash a moment later, after they have counted the votes.");
      await d.act("begin");
      const next = await d.untilSent(({ what }) => what === "commit" || what === "prepare to commit");
      d.say(
        "A has written its decision to disk: commit. The decision is final. B only announces that it intends to commit. Now both crash, and these messages are lost.",
      );
      for (const { id } of next) await d.act("drop", id);
      await d.act("crash", "A");
      await d.act("crash", "B");
      await allAre(d, bs, "committed", "aborted");
      d.say(
        `B could not decide without a majority, so b1, b2 and b3 are free to decide. They have ${d.state("b1").transaction}.`,
      );
      await d.untilSent(({ from, what }) => as.includes(from) && what === "do you know the decision?");
      d.say(
        "a1, a2 and a3 have received exactly the same messages as in the first story. There, the outcome was abort. Here, it is commit. Either guess would be wrong in one story.",
      );
      await d.act("restart", "A");
      await allAre(d, as, "committed");
      d.say(
        "A is back, reads its decision, and the participants commit. 2PC blocks because the only copy of the decision can be on a node that is down.",
      );
    },
  },
];

const partition: Story<State> = {
  name: "partition",
  title: "A partition breaks textbook 3PC",
  async play(d) {
    d.say(
      "Textbook 3PC, under A, assumes that a silent node has crashed. The 3PC under B decides only with a majority. We will cut off one participant of each.",
    );
    await d.act("begin");
    await d.untilSent(({ what }) => what === "prepare to commit");
    await d.act("cut", "a3");
    await d.act("cut", "b3");
    d.say('All have voted yes. But the message "prepare to commit" will not reach a3 and b3.');
    await allAre(d, ["a1", "a2", "b1", "b2"], "committed");
    d.say(
      'a1, a2, b1 and b2 have committed. A and B stay in the state "committing" until all participants confirm. a3 and b3 hear nothing, and try to take over.',
    );
    await allAre(d, ["a3"], "aborted");
    d.say(
      "a3 concludes that all others have crashed, and aborts alone. The checker reports it. b3 is no majority, so it waits. Now the links of b3 heal.",
    );
    await d.act("heal", "b3");
    await allAre(d, bs, "committed");
    d.say(
      "b3 has learned the decision, and has committed too. During a partition, a safe protocol sometimes has to wait.",
    );
  },
};

function setupOf(
  name: string,
  hint: string,
  stories: Story<State>[],
  left: Pick<Side, "title" | "termination">,
  right: string,
): Setup<Coordinator, State> {
  const sides: Side[] = [
    { ...left, coordinator: "A", participants: as },
    { title: right, termination: "quorum", coordinator: "B", participants: bs },
  ];
  return {
    name,
    hint,
    groups: sides.map(({ title, coordinator, participants }) => ({
      title,
      nodes: [coordinator, ...participants],
    })),
    latencyMs: 700,
    jitterMs: 1,
    fromMs: 100,
    toMs: 120_100,
    topics: ["work", "votes", "decisions", "third phase", "recovery"],
    hasDisks: true,
    commands: [{ verb: "begin", label: "Begin a transaction", nodes: ["A", "B"], isJoint: true }],
    work: {
      everyMs: 8_000,
      // All transactions change one key, so the client waits until the last one has released it.
      next: (_, { state }) => ([...as, ...bs].some((id) => state(id)!.holdsLock) ? undefined : ["begin"]),
    },
    stories,
    create: (context) => create(sides, context),
  };
}

export const setups: readonly Setup[] = [
  setupOf(
    "crashes",
    "Begin a transaction, and crash the coordinators at different moments. When does 2PC block, and when can its participants help each other?",
    blocking,
    { title: "2PC", termination: "coordinator" },
    "3PC",
  ),
  setupOf(
    "partitions",
    "Begin a transaction, and cut links at different moments. Can you make the checker report the side with the quorum, too?",
    [partition],
    { title: "Textbook 3PC", termination: "skeen-synchronous" },
    "3PC with a quorum",
  ),
];
