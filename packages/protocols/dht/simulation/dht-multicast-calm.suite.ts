import type { Host } from "@coterie/host";
import type { Suite } from "@coterie/simulation";
import { growthOf, quantileOf } from "@coterie/test-support/calm/costs";
import type { Ending } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { identifierOf } from "../src/core/identifiers.ts";
import { KnownRing } from "../src/core/known-ring.ts";
import { GroupMember, groupNames, type Period, type Sent, type Subscription } from "./group-member.ts";

type Call =
  | { readonly op: "send"; readonly group: string; readonly id: number; readonly bytes: number }
  | { readonly op: "toggle"; readonly place: number }
  | { readonly op: "silence" };

/** A message or a subscription crosses the tree within this time. */
const travelMs = 500;
/** After a change, links open, parents expire their children, and each level of a tree waits for its next refresh. */
const repairMs = 7_000;

/** Multicast while nodes join, leave, restart and fall silent. Each listener gets a message once and in order, or counts it. */
export const suite: Suite<GroupMember, Call> = calmSuite<Host, GroupMember, Call>({
  name: "dht-multicast-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 100, forMs: 10_000 },
      { nodes: "all", perSecond: 100, forMs: 15_000 },
    ],
    bursts: [
      { calls: 2_000, bytes: 10 },
      { calls: 100, bytes: 16_000 },
      { calls: 10, bytes: 2 ** 20 - 16 },
    ],
    overlap: [5],
    sizes: [1_000],
    members: [2, 12, 20, 20],
    starts: [300, 3_000],
    age: [660_000],
    habits: ["listeners"],
    options: {
      refreshIntervalMs: [500],
      delayVaries: [1.9, 1.9, 4],
      sparseness: [8],
      hasSilences: [true],
      shufflesMembers: [true],
    },
  },
  open: (host, _, members, use) => new GroupMember(host, members, use),
  close: (member) => member.close(),
  workload: {
    draw(random, { client, index, bytes = 0 }) {
      // Streams and bursts have the client 0.
      const lot = client === 0 ? 0 : random.between(0, 79);
      if (lot === 79) return { op: "silence" };
      if (lot > 75) return { op: "toggle", place: random.between(0, 2 * groupNames.length - 1) };
      return { op: "send", group: groupNames[random.between(0, groupNames.length - 1)]!, id: index, bytes };
    },
    perform(member, call) {
      if (call.op === "send") member.send(call.group, call.id, call.bytes);
      else if (call.op === "toggle") member.toggle(call.place);
      else member.fallSilent();
      return member.now;
    },
  },
  measure: ({ groups, received }) => ({ ...groups.metrics(), received }),
  judgeEnding: (ending) => new Verdict(ending).find(),
  exceptions: {
    "silent-node": "A message was lost while a node was silent.",
    "nearer-parent": "A message was lost in a world where a parent may be replaced by one half as far.",
  },
});

const overlaps = (period: Period, fromMs: number, untilMs: number): boolean =>
  period.fromMs <= untilMs && fromMs <= period.untilMs;

class Verdict {
  readonly #ending: Ending<GroupMember, Call>;
  /** Each message with its place in the order of its sender. */
  readonly #sent: Map<number, Sent & { readonly turn: number }>;
  /** The changes of the members with their repairs, in wall time. */
  readonly #changes: (Period & { readonly ring: KnownRing })[];
  readonly #silences: (Period & { readonly id: string })[];
  readonly #delaysMs: number[] = [];

  constructor(ending: Ending<GroupMember, Call>) {
    const { history, changes, processes } = ending;
    const call = history.find(({ outcome }) => outcome === "ok")!;
    const wallMs = (call.output as number) - call.invokedAt;
    const sent = processes.flatMap(({ node }) => node.sent);
    this.#ending = ending;
    this.#sent = new Map(sent.map((one, turn) => [one.id, { ...one, turn }]));
    this.#changes = changes.map(({ fromMs, untilMs, members }) => ({
      fromMs: wallMs + fromMs - travelMs,
      untilMs: wallMs + untilMs + repairMs,
      ring: KnownRing.of(members, 1),
    }));
    this.#silences = processes.flatMap(({ id, node }) => node.silences.map((one) => ({ ...one, id })));
  }

  /** Returns what is wrong. */
  find(): string | undefined {
    const all = this.#ending.processes.flatMap(({ id, node }) =>
      node.subscriptions.map((one) => ({ id, one })),
    );
    const longest = new Map<string, Subscription>();
    for (const { one } of all)
      if (one.receipts.length >= (longest.get(one.group)?.receipts.length ?? 0)) longest.set(one.group, one);
    for (const { id, one } of all) {
      const wrong = this.#judgeReceipts(one, longest.get(one.group)!) ?? this.#judgeLosses(one);
      if (wrong) return `a listener of "${one.group}" on ${id} ${wrong}`;
    }
    return this.#judgeCosts();
  }

  #isCalm(fromMs: number, untilMs = fromMs): boolean {
    return !this.#changes.some((change) => overlaps(change, fromMs, untilMs));
  }

  #judgeReceipts({ group, receipts, untilMs }: Subscription, other: Subscription): string | undefined {
    const places = new Map(other.receipts.map(({ id }, place) => [id, place]));
    const seen = new Set<number>();
    const lastOf = new Map<string, number>();
    let lastPlace = -1;
    for (const { id, from, atMs } of receipts) {
      const sent = this.#sent.get(id);
      if (sent?.group !== group || sent.from !== from) return `got message ${id}, which ${from} did not send`;
      if (atMs > untilMs) return `got message ${id} after it had left`;
      if (seen.has(id)) return `got message ${id} twice`;
      seen.add(id);
      if (!this.#isCalm(sent.atMs)) continue;
      if (sent.turn < (lastOf.get(from) ?? 0) || (places.get(id) ?? lastPlace) < lastPlace)
        return `got message ${id} out of order`;
      lastOf.set(from, sent.turn);
      lastPlace = places.get(id) ?? lastPlace;
      this.#delaysMs.push(atMs - sent.atMs);
    }
    return undefined;
  }

  #judgeLosses({ group, receipts, fromMs, untilMs }: Subscription): string | undefined {
    const { use, except } = this.#ending;
    const got = new Set(receipts.map(({ id }) => id));
    const lost = [...this.#sent.values()].filter((one) => one.group === group && !got.has(one.id));
    for (const { id, atMs } of lost) {
      if (atMs < fromMs + travelMs || atMs > untilMs - travelMs || !this.#isCalm(atMs)) continue;
      if (this.#silences.some((one) => overlaps(one, atMs - repairMs, atMs + travelMs)))
        except("silent-node");
      else if ((use.options.delayVaries as number) >= 2) except("nearer-parent");
      else return `has lost message ${id}, although the members stayed the same`;
    }
    for (const [i, { id, missed, atMs }] of receipts.entries()) {
      const before = receipts[i - 1];
      if (!before || (missed === 0 && atMs - before.atMs < travelMs)) continue;
      if (!this.#isCalm(before.atMs - travelMs, atMs)) continue;
      const possible = lost.filter((one) => before.atMs - travelMs <= one.atMs && one.atMs <= atMs);
      const certain = possible.filter(
        (one) => before.atMs < one.atMs && one.atMs < atMs - travelMs && this.#reachesRoot(one),
      );
      if (missed < certain.length || missed > possible.length)
        return `lost ${certain.length} to ${possible.length} messages before message ${id}, but missed is ${missed}`;
    }
    return undefined;
  }

  #reachesRoot({ group, from, atMs }: Sent): boolean {
    const { ring } = this.#changes.findLast(({ fromMs }) => fromMs <= atMs)!;
    const ends = [from, ring.successors(identifierOf(group), 1)[0]!.node];
    return !this.#silences.some((one) => ends.includes(one.id) && overlaps(one, atMs, atMs + travelMs));
  }

  #judgeCosts(): string | undefined {
    const { processes, running, idle, use } = this.#ending;
    const slowMs = quantileOf(this.#delaysMs, 0.99);
    if (slowMs > travelMs) return `1% of the deliveries took ${Math.round(slowMs)} ms or more`;
    // Each node renews a subscription once in an interval, and may also leave its parent and cause a new branch.
    const renewals = 1 + (idle.untilMs - idle.fromMs) / ((use.options.refreshIntervalMs as number) ?? 1_000);
    const perRenewal = (use.options.delayVaries as number) >= 2 ? 4 : 1;
    const received = growthOf(processes, "received", idle);
    if (received > renewals * perRenewal * groupNames.length * (running.length - 1))
      return `the nodes received ${received} messages long after the last call`;
    const sumOf = (name: string): number =>
      running.reduce((sum, { samples }) => sum + samples.at(-1)!.values[name]!, 0);
    const branches = sumOf("groups") + sumOf("forwarding");
    const live = running.flatMap(({ node }) =>
      node.subscriptions.filter(({ untilMs }) => untilMs === Infinity),
    );
    const trees = new Set(live.map(({ group }) => group)).size;
    if (perRenewal === 1 && branches - sumOf("children") !== trees)
      return `${branches} branches with ${sumOf("children")} children do not form ${trees} trees`;
    return undefined;
  }
}
