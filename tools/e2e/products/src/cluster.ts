import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { freePorts } from "@coterie/test-support";
import type { Daemon, Testbed } from "./testbed.ts";

export type Server = "etcd" | "zookeeper" | "broker";

const membersFlag = { etcd: "--members", zookeeper: "--servers", broker: "--peers" } as const;

/** One process of a Coterie server, started by its command line. */
export class Member {
  readonly name: string;
  readonly port: number;
  readonly address: string;
  readonly #testbed: Testbed;
  readonly #args: readonly string[];
  #daemon: Daemon | undefined;

  constructor(testbed: Testbed, name: string, port: number, args: readonly string[]) {
    this.name = name;
    this.port = port;
    this.address = `127.0.0.1:${port}`;
    this.#testbed = testbed;
    this.#args = args;
  }

  /** Starts the process on its folder, and waits until it accepts connections. */
  async start(): Promise<void> {
    this.#daemon = this.#testbed.start(this.name, process.execPath, this.#args);
    await this.#testbed.until(`${this.name} listens`, () => this.#accepts());
    this.#testbed.note(`${this.name} listens`);
  }

  async kill(): Promise<void> {
    await this.#daemon?.kill();
    this.#testbed.note(`killed ${this.name}`);
  }

  #accepts(): Promise<boolean> {
    const socket = connect(this.port, "127.0.0.1");
    return new Promise<boolean>((resolve) => {
      socket.once("connect", () => resolve(true)).on("error", () => resolve(false));
    }).finally(() => socket.destroy());
  }
}

/** Starts three members of a server. `flags` returns further flags for the member with an index. */
export async function startCluster(
  testbed: Testbed,
  server: Server,
  flags: (index: number) => string[] = () => [],
): Promise<Member[]> {
  const main = fileURLToPath(new URL("run/main.ts", import.meta.resolve(`@coterie/${server}`)));
  const ports = await freePorts(6);
  const peers = ports.slice(3).map((port, index) => `${index + 1}=127.0.0.1:${port}`);
  const members = ports.slice(0, 3).map((port, index) => {
    const name = `${server}-${index + 1}`;
    const own = [
      "--id",
      `${index + 1}`,
      "--address",
      "127.0.0.1",
      "--port",
      `${port}`,
      "--data",
      testbed.path(name),
    ];
    const shared = [membersFlag[server], peers.join(), "--insecure"];
    return new Member(testbed, name, port, [
      "--conditions=@coterie/source",
      main,
      ...own,
      ...shared,
      ...flags(index),
    ]);
  });
  await Promise.all(members.map((member) => member.start()));
  return members;
}

export function leaderOf(
  testbed: Testbed,
  server: "etcd" | "zookeeper",
  members: readonly Member[],
): Promise<Member> {
  async function leads({ address, port }: Member): Promise<boolean> {
    const signal = testbed.deadline();
    if (server === "etcd")
      return /^etcd_server_is_leader 1$/m.test(
        await (await fetch(`http://${address}/metrics`, { signal })).text(),
      );
    const socket = connect({ host: "127.0.0.1", port, signal });
    socket.write("srvr");
    return (await text(socket)).includes("Mode: leader");
  }
  return testbed.until(`${server} has a leader`, async () => {
    for (const member of members) if (await leads(member)) return member;
    return undefined;
  });
}

/** The version of etcd that a member reports. Clients choose their behaviour by it. */
export async function etcdVersionOf(testbed: Testbed, member: Member): Promise<string> {
  const response = await fetch(`http://${member.address}/version`, { signal: testbed.deadline() });
  return ((await response.json()) as { etcdserver: string }).etcdserver;
}
