// Machines in network namespaces of their own, connected by a bridge in a further namespace.
import { execFileSync } from "node:child_process";

export interface Machine {
  readonly address: string;
  /** The command that runs a program there: put it before the program and its arguments. */
  readonly enter: readonly string[];
  /** Connects the machine to the bridge, or disconnects it so that its packets are lost. */
  plug(isConnected: boolean): void;
}

function ip(...args: string[]): void {
  execFileSync("ip", args, { stdio: ["ignore", "ignore", "pipe"] });
}

/** Throws the error of `ip` if this user may not create namespaces. The stack removes them. */
export function makeMachines(count: number, stack: DisposableStack): readonly Machine[] {
  const namespace = (part: string): string => {
    const name = `coterie-cluster-${process.pid}-${part}`;
    ip("netns", "add", name);
    stack.defer(() => ip("netns", "delete", name));
    ip("-n", name, "link", "set", "lo", "up");
    return name;
  };
  const bridge = namespace("bridge");
  ip("-n", bridge, "link", "add", "br0", "up", "type", "bridge");
  return Array.from({ length: count }, (_, i): Machine => {
    const [own, port, address] = [namespace(String(i)), `port${i}`, `10.78.0.${i + 1}`];
    ip("-n", own, "link", "add", "eth0", "type", "veth", "peer", "name", port, "netns", bridge);
    ip("-n", own, "address", "add", `${address}/24`, "dev", "eth0");
    ip("-n", own, "link", "set", "eth0", "up");
    ip("-n", bridge, "link", "set", port, "up", "master", "br0");
    const plug = (isConnected: boolean): void =>
      ip("-n", bridge, "link", "set", port, ...(isConnected ? ["master", "br0"] : ["nomaster"]));
    return { address, enter: ["ip", "netns", "exec", own], plug };
  });
}
