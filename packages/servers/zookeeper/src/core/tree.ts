import { type Acl, type Identity, openToAll, readableToAll } from "./acl.ts";
import { code, event, KeeperException } from "./codes.ts";
import { configurationPath } from "./ensemble.ts";
import { nameOf, parentOf } from "./paths.ts";
import { Quotas, quotaOwner, type Usage } from "./quotas.ts";
import { noChildren, type Znode } from "./znode.ts";

/** A change to a node, which may fire watches. */
export interface Change {
  readonly type: number;
  readonly path: string;
  /** The ACL that decides which watchers are notified. */
  readonly acl: readonly Acl[];
}

/** The zxid and time of a transaction. */
export interface TxnHeader {
  readonly zxid: number;
  /** The clock of the server that the client is connected to, in milliseconds since 1970. */
  readonly now: number;
}

export interface WriteContext extends TxnHeader {
  readonly session: bigint;
  readonly who: readonly Identity[];
  /** Whether TTL nodes are enabled. */
  readonly hasTtls: boolean;
  /** The initial configuration of the servers. Undefined: `reconfig` is disabled. */
  readonly ensemble?: string | undefined;
  /** Whether hard limits of quotas are enforced. */
  readonly hasQuotas: boolean;
}

export interface NewNode {
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  readonly owner: bigint;
  readonly lives: Znode["lives"];
}

/** The tree of nodes by path. Changes can be rolled back until they are committed. */
export class Tree {
  readonly nodes: Map<string, Znode> = new Map();
  /** Paths of ephemeral nodes by session. */
  readonly ephemerals: Map<bigint, Set<string>> = new Map();
  /** Paths of containers and TTL nodes. */
  readonly autoDeleted: Set<string> = new Set();
  readonly quotas: Quotas = new Quotas();
  bytes = 0;
  #undo: (() => void)[] = [];
  #changes: Change[] = [];

  /** A tree with the nodes that every server has. */
  static initial(): Tree {
    const tree = new Tree();
    const settings = { data: new Uint8Array(0), acl: openToAll, owner: 0n, lives: undefined };
    for (const path of ["/", "/zookeeper", "/zookeeper/quota"])
      tree.put(path, nodeOf(settings, { zxid: 0, now: 0 }));
    tree.put(configurationPath, nodeOf({ ...settings, acl: readableToAll }, { zxid: 0, now: 0 }));
    tree.commit();
    return tree;
  }

  /** Throws if there is no such node. */
  get(path: string): Znode {
    const node = this.nodes.get(path);
    if (node === undefined) throw new KeeperException(code.noNode);
    return node;
  }

  /** Adds a node without any checks. */
  put(path: string, node: Znode): void {
    this.#put(path, node, path === "/" ? undefined : this.nodes.get(parentOf(path)));
  }

  #put(path: string, node: Znode, parent: Znode | undefined): void {
    this.nodes.set(path, node);
    this.bytes += path.length + (node.data?.length ?? 0);
    this.quotas.changed(path, 1, node.data?.length ?? 0);
    const owner = quotaOwner(path);
    if (owner !== undefined) this.quotas.add(owner, this.#usageOf(owner));
    if (parent?.children === noChildren) parent.children = new Set();
    (parent?.children as Set<string> | undefined)?.add(nameOf(path));
    if (node.lives !== undefined) this.autoDeleted.add(path);
    if (node.owner === 0n) return;
    const owned = this.ephemerals.get(node.owner) ?? new Set();
    this.ephemerals.set(node.owner, owned.add(path));
  }

  #usageOf(path: string): Usage {
    const usage = { count: 0, bytes: 0 };
    const waiting = [path];
    for (let at = waiting.pop(); at !== undefined; at = waiting.pop()) {
      const node = this.nodes.get(at);
      if (node === undefined) continue;
      usage.count++;
      usage.bytes += node.data?.length ?? 0;
      for (const name of node.children) waiting.push(`${at}/${name}`);
    }
    return usage;
  }

  #remove(path: string, node: Znode): void {
    this.nodes.delete(path);
    this.bytes -= path.length + (node.data?.length ?? 0);
    this.quotas.changed(path, -1, -(node.data?.length ?? 0));
    const limitOf = quotaOwner(path);
    if (limitOf !== undefined) this.quotas.remove(limitOf);
    (this.nodes.get(parentOf(path))?.children as Set<string> | undefined)?.delete(nameOf(path));
    this.autoDeleted.delete(path);
    const owned = this.ephemerals.get(node.owner);
    owned?.delete(path);
    if (owned?.size === 0) this.ephemerals.delete(node.owner);
  }

  /** Replaces a node and keeps its children. Cannot be rolled back. */
  replace(path: string, node: Omit<Znode, "children">): void {
    const before = this.nodes.get(path);
    if (before) this.#remove(path, before);
    this.put(path, { ...node, children: before?.children ?? noChildren });
  }

  create(path: string, settings: NewNode, header: TxnHeader): Znode {
    const parentPath = parentOf(path);
    const parent = this.get(parentPath);
    const { creates, pzxid } = parent;
    if (this.nodes.has(path)) throw new KeeperException(code.nodeExists);
    const node = nodeOf(settings, header);
    this.#put(path, node, parent);
    parent.creates++;
    parent.pzxid = header.zxid;
    this.#undo.push(() => {
      this.#remove(path, node);
      Object.assign(parent, { creates, pzxid });
    });
    this.#changed(event.created, path, node);
    this.#changed(event.childrenChanged, parentPath, parent);
    return node;
  }

  delete(path: string, { zxid }: Pick<TxnHeader, "zxid">): void {
    const node = this.get(path);
    const parent = this.get(parentOf(path));
    const { pzxid } = parent;
    this.#remove(path, node);
    parent.pzxid = zxid;
    this.#undo.push(() => {
      this.put(path, node);
      parent.pzxid = pzxid;
    });
    this.#changed(event.deleted, path, node);
    this.#changed(event.childrenChanged, parentOf(path), parent);
  }

  setData(path: string, data: Uint8Array | null, { zxid, now }: TxnHeader): Znode {
    const node = this.get(path);
    const before = { data: node.data, mzxid: node.mzxid, mtime: node.mtime, version: node.version };
    const growth = (data?.length ?? 0) - (node.data?.length ?? 0);
    this.bytes += growth;
    this.quotas.changed(path, 0, growth);
    Object.assign(node, { data, mzxid: zxid, mtime: now, version: node.version + 1 });
    this.#undo.push(() => {
      this.bytes -= growth;
      this.quotas.changed(path, 0, -growth);
      Object.assign(node, before);
    });
    this.#changed(event.dataChanged, path, node);
    return node;
  }

  setAcl(path: string, acl: readonly Acl[]): Znode {
    const node = this.get(path);
    const before = { acl: node.acl, aversion: node.aversion };
    Object.assign(node, { acl, aversion: node.aversion + 1 });
    this.#undo.push(() => Object.assign(node, before));
    return node;
  }

  #changed(type: number, path: string, { acl }: Znode): void {
    this.#changes.push({ type, path, acl });
  }

  /** Commits the changes and returns them. */
  commit(): readonly Change[] {
    const changes = this.#changes;
    this.#undo = [];
    this.#changes = [];
    return changes;
  }

  rollBack(): void {
    for (const undo of this.#undo.splice(0).reverse()) undo();
    this.#changes.length = 0;
  }
}

function nodeOf({ data, acl, owner, lives }: NewNode, { zxid, now }: TxnHeader): Znode {
  return {
    data,
    acl,
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctime: now,
    mtime: now,
    version: 0,
    aversion: 0,
    creates: 0,
    owner,
    lives,
    children: noChildren,
  };
}
