import { allows, checkAcl, type Identity, Perms } from "../core/acl.ts";
import { code, event, KeeperException, op } from "../core/codes.ts";
import { configurationPath } from "../core/ensemble.ts";
import { ensembleOf } from "../core/reconfiguration.ts";
import type { Change, Tree } from "../core/tree.ts";
import { endOf } from "../core/writes.ts";
import { writeStat, type Znode } from "../core/znode.ts";
import type { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { Kind, Watcher, Watches } from "./watches.ts";

export interface Context {
  readonly tree: Tree;
  readonly watches: Watches;
  readonly watcher: Watcher;
  readonly who: readonly Identity[];
  readonly session: bigint;
  /** The initial configuration of the servers. */
  readonly configuration: string;
}

/** Reads from this server's copy of the tree and registers requested watches. Throws `KeeperException`. */
export function read(type: number, record: JuteReader, context: Context): JuteWriter {
  const { tree, watches, watcher, who } = context;
  const reply = new JuteWriter();
  switch (type) {
    case op.exists: {
      const path = record.text();
      const acl = tree.nodes.get(path)?.acl;
      if (acl !== undefined) checkAcl(acl, Perms.read, who);
      if (record.bool()) watches.add("data", path, watcher);
      return writeStat(reply, visibleNode(context, path));
    }
    case op.getData: {
      const path = record.text();
      const node = readable(context, path);
      if (record.bool()) watches.add("data", path, watcher);
      return writeStat(reply.buffer(node.data), node);
    }
    case op.getChildren:
    case op.getChildren2: {
      const path = record.text();
      const node = readable(context, path);
      if (record.bool()) watches.add("child", path, watcher);
      reply.vector([...node.children], (name) => reply.text(name));
      return type === op.getChildren ? reply : writeStat(reply, node);
    }
    case op.getAcl:
      return getAcl(tree.get(record.text()), who);
    case op.getEphemerals: {
      const prefix = record.text();
      const own = [...(tree.ephemerals.get(context.session) ?? [])].filter((path) => path.startsWith(prefix));
      return reply.vector(own, (path) => reply.text(path));
    }
    case op.getAllChildrenNumber: {
      const path = record.text();
      checkAcl(tree.get(path).acl, Perms.read, who);
      return reply.int(countBelow(tree, path));
    }
    case op.whoAmI:
      return reply.vector(who, ({ scheme, id }) =>
        reply.text(scheme).text(scheme === "digest" ? id.replace(/:.*/, "") : id),
      );
    case op.multiRead:
      return multiRead(record, context);
    case op.addWatch: {
      const path = record.text();
      const mode = record.int();
      if (mode !== 0 && mode !== 1) throw new KeeperException(code.badArguments);
      watches.add(mode === 0 ? "persistent" : "recursive", path, watcher);
      return reply.int(code.ok);
    }
    case op.checkWatches:
    case op.removeWatches:
      removeWatches(type === op.checkWatches, record.text(), record.int(), context);
      return reply;
    case op.setWatches:
    case op.setWatches2:
      setWatches(type, record, context);
      return reply;
    default:
      throw new KeeperException(code.unimplemented);
  }
}

function readable(context: Context, path: string): Znode {
  const node = visibleNode(context, path);
  checkAcl(node.acl, Perms.read, context.who);
  return node;
}

/** A node as clients see it. The data of some nodes is computed. */
function visibleNode({ tree, configuration }: Context, path: string): Znode {
  const node = tree.get(path);
  const data =
    path === configurationPath ? Buffer.from(ensembleOf(tree, configuration)) : tree.quotas.dataOf(path);
  return data === undefined ? node : { ...node, data };
}

function getAcl(node: Znode, who: readonly Identity[]): JuteWriter {
  checkAcl(node.acl, Perms.read | Perms.admin, who);
  const isAdmin = allows(node.acl, Perms.admin, who);
  const reply = new JuteWriter();
  reply.vector(node.acl, ({ perms, scheme, id }) => {
    const visibleId = scheme === "digest" && !isAdmin ? id.replace(/:.*/, ":x") : id;
    reply.int(perms).text(scheme).text(visibleId);
  });
  return writeStat(reply, node);
}

function countBelow(tree: Tree, path: string): number {
  let count = 0;
  const waiting = [path];
  for (let at = waiting.pop(); at !== undefined; at = waiting.pop())
    for (const name of tree.get(at).children) {
      count++;
      waiting.push(at === "/" ? `/${name}` : `${at}/${name}`);
    }
  return count;
}

function multiRead(record: JuteReader, context: Context): JuteWriter {
  const reply = new JuteWriter();
  for (;;) {
    const type = record.int();
    const isEnd = record.bool();
    record.int();
    if (isEnd) return endOf(reply);
    if (type !== op.getData && type !== op.getChildren) throw new KeeperException(code.unimplemented);
    try {
      const result = read(type, record, context);
      reply.int(type).bool(false).int(code.ok).raw(result.finish());
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
      // Skips the rest of the failed read, so that the next read can be decoded.
      if (record.left > 0) record.bool();
      reply.int(-1).bool(false).int(error.errorCode).int(error.errorCode);
    }
  }
}

/** The kinds of watches that clients can remove, by the type in the request. */
const removable: Readonly<Record<number, readonly Kind[]>> = {
  1: ["child"],
  2: ["data"],
  3: ["child", "data", "persistent", "recursive"],
  4: ["persistent"],
  5: ["recursive"],
};

function removeWatches(isCheck: boolean, path: string, type: number, { watches, watcher }: Context): void {
  const kinds = removable[type];
  if (kinds === undefined) throw new KeeperException(code.badArguments);
  const found = kinds.filter((kind) => watches.has(kind, path, watcher));
  if (found.length === 0) throw new KeeperException(code.noWatcher);
  if (!isCheck) for (const kind of found) watches.remove(kind, path, watcher);
}

/** Restores the watches of a reconnected client. Watches fire immediately if the client has missed a change. */
function setWatches(type: number, record: JuteReader, { tree, watches, watcher }: Context): void {
  const since = Number(record.long());
  const paths = (): string[] => record.vector(() => record.text());
  const tell = (kind: number, path: string): void => {
    const change: Change = { type: kind, path, acl: tree.nodes.get(path)?.acl ?? [] };
    watcher.notify(kind, path, change);
  };
  for (const path of paths()) {
    const node = tree.nodes.get(path);
    if (node === undefined) tell(event.deleted, path);
    else if (node.mzxid > since) tell(event.dataChanged, path);
    else watches.add("data", path, watcher);
  }
  for (const path of paths())
    if (tree.nodes.has(path)) tell(event.created, path);
    else watches.add("data", path, watcher);
  for (const path of paths()) {
    const node = tree.nodes.get(path);
    if (node === undefined) tell(event.deleted, path);
    else if (node.pzxid > since) tell(event.childrenChanged, path);
    else watches.add("child", path, watcher);
  }
  if (type !== op.setWatches2) return;
  for (const path of paths()) watches.add("persistent", path, watcher);
  for (const path of paths()) watches.add("recursive", path, watcher);
}
