import type { Command } from "../core/commands.ts";
import type { StoredNode } from "../core/znode.ts";
import { ZooKeeperImportError } from "../errors.ts";
import { readTree } from "./read-tree.ts";
import { Source } from "./source.ts";

export interface ImportOptions {
  /** Users who together may read the whole tree: `user:password`, as in ZooKeeper's scheme `digest`. */
  readonly auths?: readonly string[];
  readonly signal?: AbortSignal;
}

/** The result of an import. */
export interface Imported {
  readonly nodes: number;
  /** The number of ephemeral nodes, which are not imported. Their clients create them again. */
  readonly ephemerals: number;
  /** Whether the source was changed during the import. The imported nodes may then be from different points in time. */
  readonly hasChanged: boolean;
}

/** The target size of a log entry, in bytes. A node that is larger than this gets its own entry. */
const entryBytes = 262_144;

type Import = Extract<Command, { type: "import" }>;

/** Imports the tree of a running ZooKeeper. Throws `ZooKeeperImportError`, and errors of `propose`. */
export async function importTree(
  address: string,
  { auths = [], signal }: ImportOptions,
  propose: (command: Import) => Promise<{ readonly refused?: unknown }>,
): Promise<Imported> {
  using source = await Source.open(address, auths, signal);
  const total = { nodes: 0, ephemerals: 0 };
  const zxids = new Set<number>();
  let batch: StoredNode[] = [];
  let bytes = 0;
  const send = async (isLast: boolean): Promise<void> => {
    const zxid = Math.max(...zxids);
    const command = { type: "import", from: address, nodes: batch, isLast, zxid } as const;
    if ((await propose(command)).refused !== undefined)
      throw new ZooKeeperImportError(
        "These servers already have nodes. Import into new servers, before clients connect.",
      );
    batch = [];
    bytes = 0;
  };
  for await (const { nodes, ephemerals, zxid } of readTree(source)) {
    zxids.add(zxid);
    total.ephemerals += ephemerals;
    total.nodes += nodes.length;
    for (const node of nodes) {
      const length = node[0].length + (node[1].data?.length ?? 0) + 100;
      if (bytes + length > entryBytes && bytes > 0) await send(false);
      batch.push(node);
      bytes += length;
    }
  }
  await send(true);
  return { ...total, hasChanged: zxids.size > 1 };
}
