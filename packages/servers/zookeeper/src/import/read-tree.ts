import type { Acl } from "../core/acl.ts";
import { code, op } from "../core/codes.ts";
import { readAcl } from "../core/writes.ts";
import type { StoredNode } from "../core/znode.ts";
import { ZooKeeperImportError } from "../errors.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { Answer, Source } from "./source.ts";

/** The configuration of the source's servers, which is not imported. */
const skipped = new Set(["/zookeeper/config"]);
/** The number of nodes that are requested at once. */
const batchSize = 64;

export interface TreeBatch {
  readonly nodes: readonly StoredNode[];
  /** The number of ephemeral nodes, which are skipped. */
  readonly ephemerals: number;
  readonly zxid: number;
}

/** Reads the tree from the root down, in batches. Throws `ZooKeeperImportError` for nodes that may not be read. */
export async function* readTree(source: Source): AsyncIterable<TreeBatch> {
  const waiting = ["/"];
  while (waiting.length > 0) {
    const paths = waiting.splice(0, batchSize);
    const data = await source.request(op.getData, paths);
    const acls = await source.request(op.getAcl, paths);
    const children = await source.request(op.getChildren, paths);
    const nodes: StoredNode[] = [];
    let ephemerals = 0;
    for (const [i, path] of paths.entries()) {
      const answers = [data[i]!, acls[i]!, children[i]!];
      // The node was deleted in the meantime.
      if (answers.some(({ error }) => error === code.noNode)) continue;
      requireReadable(path, answers);
      const node = nodeOf(data[i]!.record, aclOf(path, acls[i]!.record));
      if (node.owner !== 0n) ephemerals++;
      else nodes.push([path, node]);
      const below = children[i]!.record.vector(() => children[i]!.record.text());
      const all = below.map((name) => (path === "/" ? `/${name}` : `${path}/${name}`));
      // A node can have more children than a call can have arguments.
      for (const one of all) if (!skipped.has(one)) waiting.push(one);
    }
    yield { nodes, ephemerals, zxid: Math.max(...children.map(({ zxid }) => zxid)) };
  }
}

function requireReadable(path: string, answers: readonly Answer[]): void {
  const refused = answers.find(({ error }) => error !== code.ok);
  if (refused === undefined) return;
  throw new ZooKeeperImportError(
    refused.error === code.noAuth
      ? `${path} may not be read. Name a user who may read it, as USER:PASSWORD.`
      : `Reading ${path} failed with ZooKeeper's error ${refused.error}.`,
  );
}

function aclOf(path: string, record: JuteReader): readonly Acl[] {
  const acl = readAcl(record);
  // ZooKeeper hides the digests in an ACL from users without admin permission.
  if (acl.some(({ scheme, id }) => scheme === "digest" && id.endsWith(":x")))
    throw new ZooKeeperImportError(
      `Only administrators can read the whole ACL of ${path}. Name one, as USER:PASSWORD.`,
    );
  return acl;
}

/** Decodes a node from its data and `Stat`. */
function nodeOf(record: JuteReader, acl: readonly Acl[]): StoredNode[1] {
  const data = record.buffer();
  const long = (): number => Number(record.long());
  const [czxid, mzxid, ctime, mtime] = [long(), long(), long(), long()];
  const [version, cversion, aversion] = [record.int(), record.int(), record.int()];
  const owner = record.long();
  record.int();
  // `cversion` is the number of created plus deleted children, and the next field is the number of existing children.
  const creates = (cversion + record.int()) / 2;
  const pzxid = long();
  const stat = { czxid, mzxid, pzxid, ctime, mtime, version, aversion, creates, owner, lives: undefined };
  return { data, acl, ...stat };
}
