import { createMembership, type Member, type Membership } from "@coterie/gossip";
import { simulatedAddress } from "@coterie/simulation";
import type { Cell, Tone, Verdict } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  listOf,
  type Model,
  names,
  type OneOf,
  type Sent,
  type Setup,
  type Story,
} from "../run/setup.ts";

interface Belief extends Pick<Member, "state" | "incarnation"> {
  readonly shownAs: string;
}

/** What a node believes about each member, including itself. */
type View = Readonly<Record<string, Belief | undefined>>;

interface Packet {
  readonly kind?: OneOf;
  readonly records: readonly { readonly id: string; readonly state: number; readonly incarnation: number }[];
}

const nodes = names("n", 5);
const tones: Partial<Record<Member["state"], Tone>> = { suspect: "warn", failed: "bad" };
/** By their numbers in a message. */
const states = ["unknown", "alive", "suspect", "failed", "gone"];

/** Real incarnations have ten digits. The page shows each member's as #1, #2 and so on. */
type ShortName = (id: string, incarnation: number) => string;

function describe({ kind, records }: Packet, shortName: ShortName): Description {
  const gossip = records.map(
    ({ id, state, incarnation }) => `${id} is ${states[state]} (${shortName(id, incarnation)})`,
  );
  const body = { type: kind?.$case ?? "gossip", ...kind?.value, gossip };
  const say = (topic: string, what: string): Description => ({ topic, what, body });
  switch (kind?.$case) {
    case undefined:
      return say("gossip", listOf(gossip));
    case "ping":
    case "ack":
      return say("probes", kind.$case);
    case "pingRequest":
      return say("indirect probes", `please ping ${kind.value.target}`);
    case "nack":
      return say("indirect probes", "got no ack either");
    default:
      return say("syncs", "compares the lists of members");
  }
}

function create({ note, state, isUp }: Context<View>): Model<Membership, View> {
  /** The last view of each process. A restarted node begins without one. */
  const views = new WeakMap<Membership, View>();
  const refutations = new WeakMap<Membership, number>();
  const incarnations = new Map(nodes.map((id): [string, number[]] => [id, []]));
  let wrong: string | undefined;

  const shortName: ShortName = (id, incarnation) => {
    const known = incarnations.get(id)!;
    return `#${known.indexOf(incarnation) + 1 || known.push(incarnation)}`;
  };

  function check(id: string, before: View, view: View): void {
    for (const other of nodes) {
      const [was, is] = [before[other], view[other]];
      if (was === undefined || is === undefined) continue;
      const isNewer = is.incarnation > was.incarnation;
      if (is.incarnation < was.incarnation)
        wrong ??= `${id} has gone back to an older incarnation of ${other}.`;
      if (is.state === was.state) continue;
      if (is.state === "alive" && !isNewer)
        wrong ??= `${id} trusts ${other} again without a higher incarnation.`;
      note(id, is.state === "suspect" ? `suspects ${other}` : `marks ${other} as ${is.state}`);
    }
  }

  function verdict(): Verdict {
    if (wrong) return { ok: false, text: wrong };
    const isRight = (id: string): boolean =>
      nodes.every((other) => (state(id)![other]?.state ?? "failed") === (isUp(other) ? "alive" : "failed"));
    const lists = nodes.filter(isUp).every(isRight)
      ? "Each running node knows which nodes run."
      : "Some lists are unsure or wrong, which SWIM allows until probes and gossip get through.";
    return { ok: true, text: `No node has trusted a suspect again without a higher incarnation. ${lists}` };
  }

  function cellOf(id: string, other: string): Cell {
    const member = state(id)![other];
    if (!isUp(id) || member === undefined) return "";
    return { text: member.state, tone: tones[member.state] };
  }

  return {
    start: (host) =>
      createMembership(host, {
        seeds: nodes.map(simulatedAddress),
        settings: {
          probeIntervalMs: 2_000,
          probeTimeoutMs: 1_000,
          indirectProbes: 2,
          gossipIntervalMs: 700,
          gossipFanout: 2,
          suspicionMult: 2,
          awarenessMax: 2,
          // The page shows each change, even of a member that fails again and again.
          flapsMax: 1_000,
        },
      }),
    observe(node, id) {
      const view: View = Object.fromEntries(
        node
          .members()
          .map(({ id, state, incarnation }) => [
            id,
            { state, incarnation, shownAs: shortName(id, incarnation) },
          ]),
      );
      check(id, views.get(node) ?? {}, view);
      views.set(node, view);
      const [role, refuted] = [view[id]!.shownAs, node.metrics().refutations_total!];
      if (refuted > (refutations.get(node) ?? 0))
        note(id, `refutes a claim about itself with incarnation ${role}`, "refutes");
      refutations.set(node, refuted);
      const suspects = nodes.filter((other) => view[other]?.state === "suspect");
      const text =
        suspects.length > 0 ? `suspects ${suspects.join(" ")}` : `counts ${node.alive().length} alive`;
      return { role, note: text, state: view };
    },
    toneOf(id) {
      const beliefs = nodes.filter(isUp).map((other) => state(other)![id]?.state);
      if (beliefs.includes("suspect")) return tones.suspect;
      return beliefs.filter((one) => one === "failed").length > beliefs.length / 2 ? tones.failed : undefined;
    },
    describe: (_, packet: Packet) => describe(packet, shortName),
    perform() {},
    overview: () => ({
      verdict: verdict(),
      panels: [
        {
          kind: "table",
          title: "What each node believes",
          about:
            "A running node is yellow while another suspects it, and red if most have marked it as failed. #2 in a node means its second incarnation. Only the member itself raises its incarnation: to refute a suspicion, after a restart, or to report how slow its links are.",
          head: ["list of", ...nodes],
          rows: nodes.map((id) => [id, ...nodes.map((other) => cellOf(id, other))]),
        },
      ],
    }),
  };
}

/** The other nodes that hold a member to be in this state. */
const believers = (d: Director<View>, member: string, state: Member["state"]): string[] =>
  nodes.filter((id) => id !== member && d.state(id)[member]?.state === state);

const isPing = ({ what }: Sent): boolean => what === "ping";

/** Waits until `prober` asks for help, and returns the helpers. */
async function helpersOf(d: Director<View>, prober: string): Promise<string[]> {
  const requests = await d.untilSent(({ from, what }) => from === prober && what.startsWith("please ping"));
  return requests.map(({ to }) => to).sort();
}

const suspicion: Story<View> = {
  name: "suspicion",
  title: "Suspect, refute, fail",
  async play(d) {
    d.say("Every two seconds, each node probes another one: it sends a ping, and expects an ack.");
    await d.wait(1_500);
    const { id, from: prober, to: target } = (await d.untilSent(isPing))[0]!;
    await d.act("drop", id);
    d.say(`The network loses a ping from ${prober} to ${target}. ${prober} cannot tell that from a crash.`);
    const helpers = await helpersOf(d, prober);
    d.say(
      `${prober} has no ack, so it asks ${listOf(helpers)} to ping ${target}. These are indirect probes. We will drop their pings, too.`,
    );
    for (const ping of await d.untilSent(
      (one) => isPing(one) && helpers.includes(one.from) && one.to === target,
    ))
      await d.act("drop", ping.id);
    const first = d.state(target)[target]!;
    await d.until(() => believers(d, target, "suspect").length > 0);
    d.say(
      `The probe has failed. But ${prober} only suspects ${target}, and spreads the suspicion by gossip. That gives ${target} time to object.`,
    );
    await d.until(() => d.state(target)[target]!.incarnation > first.incarnation);
    const { incarnation, shownAs } = d.state(target)[target]!;
    d.say(
      `${target} hears of the suspicion, and refutes it: it raises its incarnation from ${first.shownAs} to ${shownAs}, and says that it is alive.`,
    );
    await d.until(() => nodes.every((one) => d.state(one)[target]!.incarnation === incarnation));
    d.say(
      `The higher incarnation wins on every node, so no node suspects ${target} any more. Next, ${target} really crashes.`,
    );
    await d.wait(1_000);
    await d.act("crash", target);
    await d.until(() => believers(d, target, "suspect").length > 0);
    d.say(
      `Another probe has failed, and ${listOf(believers(d, target, "suspect"))} suspects ${target}. This time, ${target} cannot object.`,
    );
    await d.until(() => believers(d, target, "failed").length === nodes.length - 1);
    d.say(
      `The suspicion has timed out without a refutation. All four running nodes have marked ${target} as failed.`,
    );
  },
};

const detour: Story<View> = {
  name: "detour",
  title: "A broken link is no failure",
  async play(d) {
    const { from: prober, to: target } = (await d.untilSent(isPing))[0]!;
    await d.act("cut", prober, target);
    d.say(`${prober} pings ${target}, but the link between them breaks.`);
    const helpers = await helpersOf(d, prober);
    d.say(`${prober} has no ack, so it asks ${listOf(helpers)} to ping ${target} over their own links.`);
    await d.untilSent(({ from, to, what }) => helpers.includes(from) && to === prober && what === "ack");
    d.say(`${target} has answered them, and they pass the ack on to ${prober}.`);
    await d.untilSent((one) => isPing(one) && one.from === prober);
    d.say(`The probe has succeeded, and ${prober} begins its next one. No node suspects ${target}.`);
  },
};

const swim: Setup<Membership, View> = {
  name: "swim",
  hint: "Cut all links of a node until the others suspect it, and heal them in time. What happens if you wait until it is marked as failed?",
  groups: [{ nodes }],
  // A member waits ten round trips for an ack, so a slower network would stretch the stories.
  latencyMs: 200,
  jitterMs: 3,
  fromMs: 20_000,
  toMs: 110_000,
  topics: ["probes", "indirect probes", "gossip", "syncs", "greetings"],
  hidden: ["syncs", "greetings"],
  commands: [],
  stories: [suspicion, detour],
  create,
};

export const setups: readonly Setup[] = [swim];
