// Two clusters whose nodes have the same names, and addresses that lead to the wrong cluster. Machines n1 to
// n3 run the nodes a, b and c. n4 to n6 run other nodes of these names: new ones, or copies of the folders of
// the first cluster, or node a has moved to n4. No node may ever hear a node of the other cluster, and in the
// end all nodes of one cluster must hear each other.
import type { Host, NodeId } from "@coterie/host";
import { type Claim, ClusterGuard, claim } from "@coterie/host/internal";
import type { Channel } from "@coterie/transport";
import { type Invariant, jsonCodec, type Suite } from "../src/index.ts";
import { NamedLinks } from "./named-links.ts";

type Story = "apart" | "copied" | "moved";

const names: readonly NodeId[] = ["a", "b", "c"];
const machines: readonly NodeId[] = ["n1", "n2", "n3", "n4", "n5", "n6"];
const sayEveryMs = 200;
const recentlyMs = 1_000;

/** The node on a machine. */
interface Runner {
  /** A message that must not have been received. */
  wrong?: string;
  /** Whether it has recently heard all nodes that it should hear. */
  isHappy(): boolean;
}

const idle: Runner = { isHappy: () => true };

async function startNode(host: Host, story: Story): Promise<Runner> {
  const place = machines.indexOf(host.id);
  const isFirst = place < 3;
  if (story === "moved" && place > 3) return idle;
  const folder = new Folder(host);
  if (!isFirst && story !== "apart") await folder.copyFrom(machines[place - 3]!);
  const moves = story === "moved" && place === 0;
  if (moves && (await folder.isGiven())) {
    folder.serve(() => true);
    return idle;
  }
  const name = names[place % 3]!;
  const drawn = host.random.fork("mark").uint32().toString(36);
  const own = await claim(host.disk, "", { cluster: "shop", id: name, drawn });
  const node = new ClusterNode(host, name, own, isFirst || story === "moved" ? "first" : "second");
  // A moved node that first meets a node with a new folder takes itself for a new cluster, so it waits for the others.
  const isReady = (): boolean => node.isSettled && (!moves || node.areDecided(machines.slice(1, 3)));
  folder.serve(isReady, moves ? () => node.leave() : undefined);
  const base = isFirst || story === "moved" ? 0 : 3;
  for (const [i, peer] of names.entries()) if (peer !== name) node.links.connect(peer, machines[base + i]!);
  if (story !== "moved") node.strayTo(machines.slice(3 - base, 6 - base), story === "copied" && isFirst);
  node.speak();
  return node;
}

/** A folder of this name shows that the node has moved to another machine. */
const given = "given-away";

/** Copies a node's identity from machine to machine, as a copy of its whole folder would. */
class Folder {
  readonly #host: Host;
  readonly #channel;

  constructor(host: Host) {
    this.#host = host;
    this.#channel = host.transport.open("folder", jsonCodec<string>());
  }

  async copyFrom(machine: NodeId): Promise<void> {
    const { disk, clock } = this.#host;
    if ((await disk.list("host")).includes("identity")) return;
    const copied = await new Promise<string>((resolve) => {
      const ask = (): void => {
        this.#channel.send(machine, "");
        clock.wake(clock.now() + 500, ask);
      };
      this.#channel.receive((_, text) => text !== "" && resolve(text));
      ask();
    });
    await disk.createFolder("host");
    await using file = await disk.open("host/copy", { create: true });
    await file.write(0, [Buffer.from(copied, "base64")]);
    await file.sync();
    await disk.rename("host/copy", "host/identity");
  }

  /**
   * Sends the folder to a machine that asks for it. With `leave` its node does not start on this machine
   * again.
   */
  serve(isReady: () => boolean, leave?: () => void): void {
    this.#channel.receive((from, text) => {
      if (text === "" && isReady()) void this.#give(from, leave);
    });
  }

  async #give(to: NodeId, leave: (() => void) | undefined): Promise<void> {
    const { disk } = this.#host;
    if (leave !== undefined) {
      leave();
      await disk.createFolder(given);
    }
    await using file = await disk.open("host/identity");
    this.#channel.send(to, Buffer.from(await file.read(0, await file.size())).toString("base64"));
  }

  async isGiven(): Promise<boolean> {
    return (await this.#host.disk.list("")).includes(given);
  }
}

class ClusterNode implements Runner {
  readonly links: NamedLinks;
  wrong?: string;
  readonly #host: Host;
  readonly #name: NodeId;
  readonly #cluster: string;
  readonly #guard: ClusterGuard;
  readonly #heard = new Map<NodeId, number>();
  #astray: readonly NodeId[] = [];
  /** The machines whose nodes have a cluster. A node with a new folder rightly joins the first cluster that it meets. */
  readonly #decided = new Set<NodeId>();
  readonly #news: Channel<null>;
  #isSettledOnDisk: boolean;
  #hasLeft = false;

  constructor(host: Host, name: NodeId, own: Claim, cluster: string) {
    this.#host = host;
    this.#name = name;
    this.#cluster = cluster;
    this.#isSettledOnDisk = own.lineage.settled;
    this.#news = host.transport.open("settled", jsonCodec<null>());
    this.#news.receive((from) => this.#decided.add(from));
    this.#guard = new ClusterGuard({
      id: name,
      cluster: "shop",
      epoch: own.epoch,
      lineage: own.lineage,
      met: () => {},
      learned: (lineage) => void own.learn(lineage).then(() => (this.#isSettledOnDisk = lineage.settled)),
      announce: () => {},
    });
    this.links = new NamedLinks(host, name, this.#guard, (from, text) => {
      if (text !== cluster) this.wrong = `${name} of the ${cluster} cluster hears ${from} of the ${text}`;
      this.#heard.set(from, host.clock.now());
    });
  }

  /** Whether the folder names the cluster. An earlier copy of it is like a new folder, and joins any cluster. */
  get isSettled(): boolean {
    return this.#isSettledOnDisk;
  }

  areDecided(others: readonly NodeId[]): boolean {
    return others.every((machine) => this.#decided.has(machine));
  }

  isHappy(): boolean {
    return this.#hasLeft || this.#recent === names.length - 1;
  }

  get #recent(): number {
    const since = this.#host.clock.now() - recentlyMs;
    return [...this.#heard.values()].filter((at) => at > since).length;
  }

  /** Machines that the node sometimes confuses with those of its peers. */
  strayTo(others: readonly NodeId[], areDecided: boolean): void {
    this.#astray = others;
    if (areDecided) for (const machine of others) this.#decided.add(machine);
  }

  /** The node continues on another machine. */
  leave(): void {
    this.#hasLeft = true;
  }

  speak(): void {
    if (this.#hasLeft) return;
    // Two nodes are a majority, which decides.
    if (this.#recent > 0) this.#guard.settle(names);
    for (const [i, peer] of names.entries()) {
      if (peer === this.#name) continue;
      this.links.send(peer, this.#cluster);
      this.#goAstray(peer, i);
    }
    if (this.#isSettledOnDisk) for (const machine of machines) this.#news.send(machine, null);
    this.#host.clock.wake(this.#host.clock.now() + sayEveryMs, () => this.speak());
  }

  #goAstray(peer: NodeId, place: number): void {
    const { settled, copied } = this.#guard.lineage;
    if (this.#astray.length === 0 || !settled || copied) return;
    const draw = this.#host.random.float();
    const other = this.#astray[place]!;
    if (draw < 0.1 && this.#decided.has(other)) this.links.connect(peer, other);
    else if (draw < 0.5) this.links.connect(peer, machines[this.#cluster === "first" ? place : place + 3]!);
  }
}

function noMessagesOfOtherClusters(): readonly Invariant<Runner>[] {
  return [{ name: "no node hears another cluster", check: ({ wrong }) => wrong }];
}

export const suite: Suite<Runner, null> = {
  name: "clusters",
  nodes: 6,
  settings: { story: ["apart", "copied", "moved"] },
  node: (host, _nodes, { story }) => startNode(host, story as Story),
  faults: [
    "loss",
    "duplicate",
    "reorder",
    "delay",
    "partition",
    "slow",
    "crash",
    "pause",
    "clock",
    "disk-slow",
  ],
  invariants: noMessagesOfOtherClusters,
  heals: "all",
  calls: 20,
  workload: {
    draw: () => null,
    perform: (node) => {
      if (!node.isHappy()) throw new Error("it has not heard all of its cluster");
    },
    hadNoEffect: () => true,
  },
  converged: (nodes) => nodes.every((node) => node.isHappy()),
};
