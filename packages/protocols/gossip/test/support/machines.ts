import { execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LineProcess } from "@coterie/bench";
import { type Machine, makeNetwork, type Network } from "../../../../foundation/transport/soak/network.ts";
import { membersOf, thisCheckout } from "./checkouts.ts";

export const hasNamespaces: boolean =
  spawnSync("unshare", ["--net", "--mount", "sh", "-c", "ip link && nft list ruleset"]).status === 0;

export interface Member {
  readonly id: string;
  readonly machine: Machine;
  readonly port: number;
  readonly address: string;
  readonly process: LineProcess;
}

type View = Readonly<Record<string, { readonly state: string; readonly address: string }>>;

const patienceMs = 180_000;

const run = ({ enter }: Machine, ...command: string[]): string =>
  execFileSync(enter[0]!, [...enter.slice(1), ...command], { encoding: "utf8" });

/** Two machines with a firewall each and a router between them. Each member is a process on one of them. */
export class Machines implements AsyncDisposable {
  readonly network: Network = makeNetwork();
  readonly #folder: string;
  readonly #sockets: string;
  readonly #secret: string = randomBytes(32).toString("hex");
  readonly #members: Member[] = [];
  #era = 0;

  constructor(folder: string, sockets: "net" | "libzmq") {
    this.#folder = folder;
    this.#sockets = sockets;
    this.forgetConnections("drop");
  }

  /** Starts a process with a host, whose folder is named after its port. Its member does not run yet. */
  async spawn(id: string, machine: Machine, port: number): Promise<Member> {
    const process = new LineProcess([...machine.enter, ...membersOf(thisCheckout)]);
    const member = { id, machine, port, address: `tcp://${machine.address}:${port}`, process };
    this.#members.push(member);
    await process.ask({
      do: "listen",
      id,
      secret: this.#secret,
      directory: join(this.#folder, String(port)),
      ip: machine.address,
      port,
      sockets: this.#sockets,
    });
    return member;
  }

  async start({ id, process }: Member, seeds: readonly Member[]): Promise<void> {
    const addresses = seeds.map(({ address }) => address);
    const { source } = await process.ask<{ source: string }>({ do: "start", id, seeds: addresses });
    if (!source.startsWith(join(thisCheckout, "packages"))) throw new Error(`${id} has loaded ${source}`);
  }

  /** From now on, the firewalls pass only the packets of new connections, also within a machine. */
  forgetConnections(verdict: "drop" | "reject with tcp reset"): void {
    const era = ++this.#era;
    for (const machine of this.network.machines)
      run(
        machine,
        "nft",
        `flush ruleset
        table ip firewall {
          chain output {
            type filter hook output priority 0;
            tcp flags & syn == syn ct mark set ${era}
          }
          chain input {
            type filter hook input priority 0;
            tcp flags & syn == syn ct mark set ${era}
            ${verdict === "drop" ? "" : "tcp flags & rst == rst accept"}
            meta l4proto tcp ct mark != ${era} counter ${verdict}
          }
        }`,
      );
  }

  /** How many packets of forgotten connections the firewalls have stopped. */
  stoppedPackets(): number {
    const counts = this.network.machines.map(
      (machine) => /packets (\d+)/.exec(run(machine, "nft", "list ruleset"))![1],
    );
    return counts.reduce((sum, count) => sum + Number(count), 0);
  }

  /** The members to which this one has dialed a connection that is open. */
  dialedBy({ machine, process }: Member): Member[] {
    const lines = run(machine, "ss", "-Htnp", "state", "established").split("\n");
    const peers = lines
      .filter((line) => line.includes(`pid=${process.pid},`))
      .map((line) => line.split(/\s+/)[3]);
    return this.#members.filter(({ address }) => peers.includes(address.slice("tcp://".length)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map(({ process }) => process[Symbol.asyncDispose]()));
    this.network[Symbol.dispose]();
  }
}

/** Waits until the observers, all at once, see each other as alive at their addresses, and the others as failed. */
export async function converge(observers: readonly Member[], failed: readonly Member[] = []): Promise<void> {
  for (const began = performance.now(); ; await sleep(500)) {
    const views = await Promise.all(observers.map(({ process }) => process.ask<View>({ do: "view" })));
    const wrong = views.flatMap((view, i) =>
      [
        ...observers.filter(({ id, address }) => view[id]?.state !== "alive" || view[id].address !== address),
        ...failed.filter(({ id }) => view[id]?.state !== "failed"),
      ].map(({ id }) => `${observers[i]!.id} sees ${id} as ${JSON.stringify(view[id])}`),
    );
    if (wrong.length === 0) return;
    if (performance.now() - began > patienceMs)
      throw new Error(`${wrong.length} views are still wrong:\n${wrong.slice(0, 20).join("\n")}`);
  }
}

/** The ids that the observers have reported as failed since the last call. */
export async function reportedBy(observers: readonly Member[]): Promise<string[]> {
  const events = await Promise.all(observers.map(({ process }) => process.ask<object>({ do: "events" })));
  return [...new Set(events.flatMap(Object.keys))].map((event) => event.slice("failed ".length)).sort();
}
