// Two machines and a router between them, each in its own network namespace. During a cut, the router does not forward
// packets. (Dropping packets on the loopback interface would not be realistic, as the kernel treats that as local congestion.)
import { execFileSync } from "node:child_process";

/** A simulated machine: its programs see only the network of the soak test. */
export interface Machine {
  readonly address: string;
  /** The command that runs a program there: put it before the program and its arguments. */
  readonly enter: readonly string[];
}

export interface Network extends Disposable {
  readonly machines: readonly Machine[];
  cut(): void;
  heal(): void;
}

function ip(...args: string[]): void {
  execFileSync("ip", args, { stdio: ["ignore", "ignore", "pipe"] });
}

/** Throws the error of `ip` if this user may not create namespaces. */
export function makeNetwork(): Network {
  const name = `coterie-soak-${process.pid}`;
  const made: string[] = [];
  const namespace = (part: string): string => {
    const full = `${name}-${part}`;
    ip("netns", "add", full);
    made.push(full);
    ip("-n", full, "link", "set", "lo", "up");
    return full;
  };
  const remove = (): void => {
    for (const one of made.splice(0)) ip("netns", "delete", one);
  };
  const forward = (on: boolean): void =>
    ip("netns", "exec", `${name}-router`, "sh", "-c", `echo ${on ? 1 : 0} > /proc/sys/net/ipv4/ip_forward`);
  try {
    const router = namespace("router");
    const machines = ["left", "right"].map((side, i): Machine => {
      const machine = namespace(side);
      const net = `10.77.${i + 1}`;
      ip("-n", machine, "link", "add", "eth0", "type", "veth", "peer", "name", side, "netns", router);
      ip("-n", machine, "address", "add", `${net}.2/24`, "dev", "eth0");
      ip("-n", machine, "link", "set", "eth0", "up");
      ip("-n", router, "address", "add", `${net}.1/24`, "dev", side);
      ip("-n", router, "link", "set", side, "up");
      ip("-n", machine, "route", "add", "default", "via", `${net}.1`);
      return { address: `${net}.2`, enter: ["ip", "netns", "exec", machine] };
    });
    forward(true);
    return { machines, cut: () => forward(false), heal: () => forward(true), [Symbol.dispose]: remove };
  } catch (error) {
    remove();
    throw error;
  }
}
