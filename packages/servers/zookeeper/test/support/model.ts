// What ZooKeeper promises its clients: a tree of nodes by path, and sessions.
import { code, event, op } from "../../src/core/codes.ts";

const everyone = { perms: 31, scheme: "world", id: "anyone" };
const permission = { read: 1, write: 2, create: 4, delete: 8, admin: 16 };
const permanent = ["/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"];
const parentOf = (path) => path.slice(0, Math.max(1, path.lastIndexOf("/")));

export const limitsOf = (path) => `/zookeeper/quota${path}/zookeeper_limits`;

class Failure extends Error {
  constructor(number) {
    super(`${number}`);
    this.number = number;
  }
}

function failIf(condition, number) {
  if (condition) throw new Failure(number);
}

export class ZooKeeperModel {
  zxid = 0;
  sessions = new Map();
  nodes = new Map();

  /** What watches may hear, and the sessions that have begun, moved or ended. */
  changes = [];
  changedSessions = [];
  sweptAt = 0;

  constructor(hasTtls = true, reach = () => {}) {
    Object.assign(this, { hasTtls, reach });
    for (const path of permanent) this.add(path, { data: "", acl: [everyone] }, 0);
    // As in ZooKeeper, the children that every server has count less than nothing.
    this.nodes.get("/").deleted = -1;
    this.nodes.get("/zookeeper").deleted = -2;
    this.nodes.get("/zookeeper/config").acl = [{ ...everyone, perms: permission.read }];
  }

  add(path, settings, now) {
    const { zxid } = this;
    const counters = { version: 0, aversion: 0, created: 0, deleted: 0 };
    const times = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: now, mtime: now };
    this.nodes.set(path, { owner: 0n, ...settings, ...counters, ...times });
  }

  changed(type, path) {
    this.changes.push({ type, path, acl: this.node(path).acl });
    if (type === event.created || type === event.deleted) this.changed(event.childrenChanged, parentOf(path));
  }

  childrenOf(path) {
    return [...this.nodes.keys()].filter((other) => other !== "/" && parentOf(other) === path);
  }

  node(path) {
    return this.nodes.get(path) ?? failIf(true, code.noNode);
  }

  // --- Sessions -------------------------------------------------------------------------------------------------------

  /** Ends sessions that were silent for longer than their timeout. */
  wait(time) {
    const over = [...this.sessions].filter(([, { seenAt, timeoutMs }]) => time > seenAt + timeoutMs);
    for (const [id] of over) this.close(id);
    this.reach("a session expires", over.length > 0);
    this.reach("two sessions expire at once", over.length > 1);
  }

  touch(sessions, time) {
    for (const [id, session] of this.sessions) if (sessions.includes(id)) session.seenAt = time;
    if (time - this.sweptAt >= 60_000) this.sweep(time);
  }

  connect({ session, password, timeoutMs, connection, isNew }, time) {
    const known = this.sessions.get(session);
    const mayConnect = isNew ? known === undefined : known !== undefined && known.password === `${password}`;
    if (!mayConnect) return { refused: "session" };
    this.sessions.set(session, { password: `${password}`, timeoutMs, connection, seenAt: time });
    this.changedSessions.push(session);
    return { zxid: ++this.zxid };
  }

  /** Deletes the session's ephemeral nodes in one transaction. */
  close(session) {
    if (!this.sessions.delete(session)) return;
    this.zxid++;
    this.changedSessions.push(session);
    for (const [path, { owner }] of this.nodes) {
      this.reach("an ephemeral node ends", owner === session);
      if (owner === session) this.remove(path);
    }
  }

  // --- Writes ---------------------------------------------------------------------------------------------------------

  remove(path) {
    this.changed(event.deleted, path);
    this.nodes.delete(path);
    const parent = this.nodes.get(parentOf(path));
    parent.deleted++;
    parent.pzxid = this.zxid;
  }

  /** Deletes containers that have lost their last child, and nodes without children that were not changed for their TTL. */
  sweep(time, now = time) {
    this.sweptAt = time;
    const inOrder = [...this.nodes].sort(
      ([a, one], [b, other]) => one.czxid - other.czxid || (a < b ? -1 : 1),
    );
    for (const [path, { lives, created, mtime }] of inOrder) {
      const isOver = lives === "container" ? created > 0 : mtime + lives < now;
      if (lives === undefined || !isOver || this.childrenOf(path).length > 0) continue;
      this.reach(lives === "container" ? "a container is swept" : "a node with a TTL is swept");
      this.zxid++;
      this.remove(path);
    }
  }

  write(command, operations, time) {
    const known = this.sessions.get(command.session);
    if (known === undefined) return { refused: "session" };
    if (known.connection !== command.connection) return { refused: "moved" };
    known.seenAt = time;
    return {
      replies: operations.map((operation) => {
        this.zxid++;
        return { zxid: this.zxid, ...this.attempt(() => this.perform(operation, command)) };
      }),
    };
  }

  /** Returns a function that undoes all later changes. */
  savepoint() {
    const nodes = new Map([...this.nodes].map(([path, node]) => [path, { ...node }]));
    const { length } = this.changes;
    return () => {
      this.nodes = nodes;
      this.changes.length = length;
    };
  }

  /** Changes everything or nothing. */
  attempt(act) {
    const rollBack = this.savepoint();
    try {
      return { error: code.ok, ...act() };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      rollBack();
      return { error: error.number };
    }
  }

  must(what, { acl }, who) {
    const isGranted = acl.some(
      ({ perms, scheme, id }) =>
        (perms & permission[what]) > 0 &&
        (scheme === "world" || who.some((one) => one.scheme === scheme && one.id === id)),
    );
    failIf(!isGranted && !who.some(({ scheme }) => scheme === "super"), code.noAuth);
  }

  /** `auth` stands for what the client has proved. */
  aclOf(acl, who) {
    const proved = who.filter(({ scheme }) => scheme === "digest");
    const isAuth = acl[0]?.scheme === "auth";
    failIf(
      acl.length === 0 || acl[0].scheme === "unknown" || (isAuth && proved.length === 0),
      code.invalidAcl,
    );
    return isAuth ? proved.map((one) => ({ perms: acl[0].perms, ...one })) : acl;
  }

  perform(operation, { session, who, now, hasQuotas }) {
    const { type, path, data, version } = operation;
    const isVersion = (current) => failIf(version !== -1 && version !== current, code.badVersion);
    if (type === op.multi) return this.multi(operation.operations, { session, who, now, hasQuotas });
    if (type === op.delete) {
      failIf(permanent.includes(path), code.badArguments);
      const parent = this.nodes.get(parentOf(path));
      if (parent) this.must("delete", parent, who);
      isVersion(this.node(path).version);
      failIf(this.childrenOf(path).length > 0, code.notEmpty);
      this.remove(path);
      return {};
    }
    if (type === op.setData || type === op.check) {
      const node = this.node(path);
      this.must(type === op.check ? "read" : "write", node, who);
      isVersion(node.version);
      if (type === op.check) return {};
      if (hasQuotas) this.mustFit(path, 0, data.length - node.data.length);
      Object.assign(node, { data, version: node.version + 1, mzxid: this.zxid, mtime: now });
      this.changed(event.dataChanged, path);
      return { stat: this.statOf(path) };
    }
    if (type === op.setAcl) {
      const acl = this.aclOf(operation.acl, who);
      const node = this.node(path);
      this.must("admin", node, who);
      isVersion(node.aversion);
      Object.assign(node, { acl, aversion: node.aversion + 1 });
      return { stat: this.statOf(path) };
    }
    return this.create(operation, { session, who, now, hasQuotas });
  }

  create({ type, path: asked, data, acl, flag, ttl }, { session, who, now, hasQuotas }) {
    failIf((flag === 5 || flag === 6) && !this.hasTtls, code.unimplemented);
    failIf(
      (type === op.createTtl && (ttl <= 0 || ttl >= 2 ** 40)) || flag < 0 || flag > 6,
      code.badArguments,
    );
    const lives = type === op.createTtl ? ttl : type === op.createContainer ? "container" : undefined;
    const allowed = this.aclOf(acl, who);
    const parent = this.node(parentOf(asked));
    this.must("create", parent, who);
    const isSequential = [2, 3, 6].includes(flag);
    const path = isSequential ? `${asked}${`${parent.created}`.padStart(10, "0")}` : asked;
    failIf(parent.owner !== 0n, code.noChildrenForEphemerals);
    failIf(this.nodes.has(path), code.nodeExists);
    if (hasQuotas) this.mustFit(path, 1, data.length);
    this.add(path, { data, acl: allowed, owner: flag === 1 || flag === 3 ? session : 0n, lives }, now);
    this.changed(event.created, path);
    parent.created++;
    parent.pzxid = this.zxid;
    return { path, stat: type === op.create ? undefined : this.statOf(path) };
  }

  /** The nodes and bytes of a subtree, with its root. */
  usageOf(root) {
    const inside = [...this.nodes].filter(([path]) => path === root || path.startsWith(`${root}/`));
    return { count: inside.length, bytes: inside.reduce((sum, [, { data }]) => sum + data.length, 0) };
  }

  /** The closest quota applies. */
  mustFit(path, count, bytes) {
    let root = path;
    while (root !== "/" && !this.nodes.has(limitsOf(root))) root = parentOf(root);
    if (root === "/") return;
    const used = this.usageOf(root);
    const [countMax, bytesMax] = this.node(limitsOf(root)).data.match(/\d+/g)?.map(Number) ?? [];
    failIf(count > 0 && used.count + count > countMax, code.quotaExceeded);
    failIf(bytes !== 0 && used.bytes + bytes > bytesMax, code.quotaExceeded);
  }

  multi(operations, context) {
    failIf(
      operations.some(({ type }) => type === op.setAcl),
      code.unimplemented,
    );
    const results = [];
    const rollBack = this.savepoint();
    for (const operation of operations) {
      const result = this.attempt(() => this.perform(operation, context));
      results.push(result);
      if (result.error === code.ok) continue;
      rollBack();
      return {
        results: operations.map((_, i) =>
          i < results.length - 1
            ? code.ok
            : i === results.length - 1
              ? result.error
              : code.runtimeInconsistency,
        ),
      };
    }
    const hasStat = (i) => operations[i].type !== op.create2;
    return { results: results.map(({ path, stat }, i) => ({ path, stat: hasStat(i) ? stat : undefined })) };
  }

  statOf(path) {
    const { czxid, mzxid, pzxid, ctime, mtime, version, aversion, created, deleted, owner, data } =
      this.node(path);
    const counts = { dataLength: data.length, numChildren: this.childrenOf(path).length };
    return {
      czxid,
      mzxid,
      ctime,
      mtime,
      version,
      cversion: created + deleted,
      aversion,
      owner,
      ...counts,
      pzxid,
    };
  }
}
