import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { type Acl, checkAcl, normalizedAcl, Perms } from "./acl.ts";
import { code, KeeperException, op } from "./codes.ts";
import { checkPath, parentOf } from "./paths.ts";
import { reconfigure, wantedPath } from "./reconfiguration.ts";
import type { NewNode, Tree, WriteContext } from "./tree.ts";
import { writeStat } from "./znode.ts";

const flags = { ephemeral: 1, sequential: 2, container: 4, ttl: 5, sequentialTtl: 6 } as const;
/** The longest TTL in milliseconds, about 34 years. ZooKeeper stores TTLs in 40 bits. */
const ttlMax = 2 ** 40 - 1;
const permanentNodes = new Set(["/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"]);

export function readAcl(reader: JuteReader): Acl[] {
  return reader.vector(() => ({ perms: reader.int(), scheme: reader.text(), id: reader.text() }));
}

/** Carries out one write and returns its reply. Throws `KeeperException` and `MarshallingError`. */
export function write(tree: Tree, type: number, record: JuteReader, context: WriteContext): JuteWriter {
  if (creates.has(type)) return create(tree, type, record, context);
  const reply = new JuteWriter();
  switch (type) {
    case op.delete:
      remove(tree, record, context);
      return reply;
    case op.setData: {
      const path = pathOf(record);
      const data = record.buffer();
      const node = tree.get(path);
      checkAcl(node.acl, Perms.write, context.who);
      checkVersion(record.int(), node.version);
      const growth = (data?.length ?? 0) - (node.data?.length ?? 0);
      if (context.hasQuotas) tree.quotas.enforce(tree.nodes, path, 0, growth);
      return writeStat(reply, tree.setData(path, data, context));
    }
    case op.setAcl: {
      const path = pathOf(record);
      const acl = normalizedAcl(readAcl(record), context.who);
      const node = tree.get(path);
      checkAcl(node.acl, Perms.admin, context.who);
      checkVersion(record.int(), node.aversion);
      return writeStat(reply, tree.setAcl(path, acl));
    }
    case op.check: {
      const node = tree.get(pathOf(record));
      checkAcl(node.acl, Perms.read, context.who);
      checkVersion(record.int(), node.version);
      return reply;
    }
    case op.reconfig:
      return reconfigure(tree, record, context);
    default:
      throw new KeeperException(code.unimplemented);
  }
}

function pathOf(record: JuteReader): string {
  const path = record.text();
  checkPath(path);
  return path;
}

function checkVersion(wanted: number, version: number): void {
  if (wanted !== -1 && wanted !== version) throw new KeeperException(code.badVersion);
}

function create(tree: Tree, type: number, record: JuteReader, context: WriteContext): JuteWriter {
  const asked = record.text();
  const data = record.buffer();
  const given = readAcl(record);
  const flag = record.int();
  const ttl = type === op.createTtl ? Number(record.long()) : 0;
  const isSequential = flag === flags.sequential || flag === 3 || flag === flags.sequentialTtl;
  const lives = lifetimeOf(type, flag, ttl, context.hasTtls);
  if (!asked.includes("/")) throw new KeeperException(code.badArguments);
  const acl = normalizedAcl(given, context.who);
  const parent = tree.get(parentOf(asked));
  checkAcl(parent.acl, Perms.create, context.who);
  const path = isSequential ? `${asked}${String(parent.creates).padStart(10, "0")}` : asked;
  checkPath(path);
  if (parent.owner !== 0n) throw new KeeperException(code.noChildrenForEphemerals);
  if (context.hasQuotas && !tree.nodes.has(path)) tree.quotas.enforce(tree.nodes, path, 1, data?.length ?? 0);
  const isEphemeral = (flag & 1) === 1 && flag < flags.container;
  const settings: NewNode = { data, acl, owner: isEphemeral ? context.session : 0n, lives };
  const node = tree.create(path, settings, context);
  const reply = new JuteWriter().text(path);
  return type === op.create ? reply : writeStat(reply, node);
}

function lifetimeOf(type: number, flag: number, ttl: number, hasTtls: boolean): NewNode["lives"] {
  if (flag === flags.ttl || flag === flags.sequentialTtl) {
    if (!hasTtls) throw new KeeperException(code.unimplemented);
    if (ttl <= 0 || ttl > ttlMax) throw new KeeperException(code.badArguments);
    return ttl;
  }
  const isWithoutUse = type === op.createTtl && ttl >= 0;
  if (flag < 0 || flag > flags.container || isWithoutUse) throw new KeeperException(code.badArguments);
  return flag === flags.container ? "container" : undefined;
}

function remove(tree: Tree, record: JuteReader, context: WriteContext): void {
  const path = record.text();
  const version = record.int();
  if (!path.includes("/") || permanentNodes.has(path)) throw new KeeperException(code.badArguments);
  const parent = tree.nodes.get(parentOf(path));
  if (parent) checkAcl(parent.acl, Perms.delete, context.who);
  const node = tree.get(path);
  checkVersion(version, node.version);
  if (node.children.size > 0) throw new KeeperException(code.notEmpty);
  tree.delete(path, context);
}

const creates: ReadonlySet<number> = new Set([op.create, op.create2, op.createContainer, op.createTtl]);

/**
 * Whether a client's write creates the node in which servers request a reconfiguration from the leader. This would bypass the
 * checks of `reconfig`, so servers replace the write with a `reconfig` that always fails.
 */
export function forgesReconfiguration(type: number, record: Uint8Array): boolean {
  if (type !== op.multi && !creates.has(type)) return false;
  if (type === op.multi && !Buffer.from(record.buffer, record.byteOffset, record.length).includes(wantedPath))
    return false;
  // A create begins with the length of its path.
  if (type !== op.multi && record[3] !== wantedPath.length) return false;
  const reader = new JuteReader(record);
  try {
    const operations = type === op.multi ? operationsOf(reader) : [{ type, start: reader }];
    return operations.some((one) => creates.has(one.type) && one.start.text() === wantedPath);
  } catch {
    // The request is malformed. The state machine will reject it.
    return false;
  }
}

const done = -1;
/** The type of an operation's result in the reply to a transaction, if the types differ. */
const results: Readonly<Record<number, number>> = {
  [op.createContainer]: op.create2,
  [op.createTtl]: op.create2,
};

/** Carries out all operations or none. Each operation sees the changes of the earlier operations. */
export function multi(tree: Tree, record: JuteReader, context: WriteContext): JuteWriter {
  const reply = new JuteWriter();
  const operations = operationsOf(record);
  for (const [at, { type: asked, start }] of operations.entries())
    try {
      // In transactions, ZooKeeper returns no `Stat` for `create2`.
      const type = asked === op.create2 ? op.create : asked;
      const result = write(tree, type, start, context);
      reply
        .int(results[type] ?? type)
        .bool(false)
        .int(code.ok)
        .raw(result.finish());
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
      tree.rollBack();
      return endOf(failed(operations.length, at, error.errorCode));
    }
  return endOf(reply);
}

/** The operations of a transaction. Records have no length prefix, so each record must be parsed to find the next one. */
function operationsOf(record: JuteReader): { readonly type: number; readonly start: JuteReader }[] {
  const operations: { type: number; start: JuteReader }[] = [];
  for (;;) {
    const type = record.int();
    const isEnd = record.bool();
    record.int();
    if (isEnd) return operations;
    operations.push({ type, start: new JuteReader(record.rest()) });
    skip(record, type);
  }
}

function skip(record: JuteReader, type: number): void {
  record.text();
  switch (type) {
    case op.create:
    case op.create2:
    case op.createContainer:
    case op.createTtl:
      record.buffer();
      readAcl(record);
      record.int();
      if (type === op.createTtl) record.long();
      return;
    case op.setData:
      record.buffer();
      record.int();
      return;
    case op.delete:
    case op.check:
      record.int();
      return;
    default:
      throw new KeeperException(code.unimplemented);
  }
}

function failed(count: number, failedAt: number, errorCode: number): JuteWriter {
  const reply = new JuteWriter();
  for (let at = 0; at < count; at++) {
    const error = at < failedAt ? code.ok : at === failedAt ? errorCode : code.runtimeInconsistency;
    reply.int(done).bool(false).int(error).int(error);
  }
  return reply;
}

export function endOf(reply: JuteWriter): JuteWriter {
  return reply.int(done).bool(true).int(done);
}
