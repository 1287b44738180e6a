import type { JuteWriter } from "../jute/writer.ts";
import type { Acl } from "./acl.ts";

/** A node of the tree. Times are from the clock of a server, not log time. Field names are part of the stored format. */
export interface Znode {
  data: Uint8Array | null;
  acl: readonly Acl[];
  readonly czxid: number;
  mzxid: number;
  /** The zxid of the transaction that last created or deleted a child. */
  pzxid: number;
  readonly ctime: number;
  mtime: number;
  version: number;
  aversion: number;
  /** The number of children created so far. The next sequential node gets this number. */
  creates: number;
  /** The session of an ephemeral node; 0n for others. */
  readonly owner: bigint;
  /** `container` for containers. For TTL nodes: how many milliseconds a node without children remains after its last change. */
  readonly lives: "container" | number | undefined;
  /** Names of the children. Nodes without children share one empty set. */
  children: ReadonlySet<string>;
}

/** A node in a snapshot or an import. Parents come before their children. */
export type StoredNode = readonly [path: string, node: Omit<Znode, "children">];

export const noChildren: ReadonlySet<string> = new Set();

export function writeStat(writer: JuteWriter, node: Znode): JuteWriter {
  return writer
    .long(node.czxid)
    .long(node.mzxid)
    .long(node.ctime)
    .long(node.mtime)
    .int(node.version)
    .int(2 * node.creates - node.children.size)
    .int(node.aversion)
    .long(node.owner)
    .int(node.data?.length ?? 0)
    .int(node.children.size)
    .long(node.pzxid);
}
