import { fileURLToPath } from "node:url";
import type { Node, Program } from "./node.ts";

/** How an operator and a client use one kind of node. Each function throws if the node refuses or does not answer. */
export interface Configuration extends Program {
  readonly name: string;
  /** The arguments that recover a stopped node. Without `acceptsLoss`, they ask for a dry run. */
  recover(node: Node, acceptsLoss: boolean): string[];
  /** The port of `/metrics`. */
  readonly metricsPort: keyof Node["ports"];
  /** The titles of the console's panels, if the program has the flag `--console`. */
  readonly panels?: readonly string[];
  /** Resolves once the cluster has acknowledged the value. */
  write(node: Node, value: string): Promise<unknown>;
  /** Returns all values, including the latest. */
  read(node: Node): Promise<string[]>;
  /** The names of the voters, as this node reports them. */
  voters(node: Node): Promise<string[]>;
  isLeader(node: Node): Promise<boolean>;
  /** Starts `joining`, and makes it a member of the cluster of `node`. */
  add(node: Node, joining: Node): Promise<unknown>;
  remove(node: Node, leaving: Node): Promise<unknown>;
  /** For a survivor that expects the lost nodes to return under their names: tells it that they will not. */
  forget?(survivor: Node, lost: readonly Node[]): Promise<unknown>;
  /** Default: `remove`, then `add`. */
  replace?(node: Node, lost: Node, joining: Node): Promise<unknown>;
}

export const mainOfServer = (name: string): string =>
  fileURLToPath(new URL("run/main.ts", import.meta.resolve(`@coterie/${name}`)));

export function recoverServer({ directory }: Node, acceptsLoss: boolean): string[] {
  return ["recover", directory, ...(acceptsLoss ? ["--accept-loss"] : [])];
}

/** The nodes that a node is told about, as `NAME=ADDRESS,NAME=ADDRESS`. */
export function peerList({ peers }: Node, scheme = ""): string {
  return peers.map((peer) => `${peer.name}=${scheme}${peer.address("peer")}`).join();
}

/** Turns `{ id: "a", join: true, insecure: false }` into `--id a --join`. */
export function flags(values: Readonly<Record<string, string | number | boolean>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => {
    if (typeof value !== "boolean") return [`--${name}`, String(value)];
    return value ? [`--${name}`] : [];
  });
}
