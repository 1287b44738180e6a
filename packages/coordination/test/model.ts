import { deepStrictEqual } from "node:assert/strict";
import { limits } from "../src/core/limits.ts";

const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";
const isWithin = (folder, path) => folder === "/" || path === folder || path.startsWith(`${folder}/`);
const sizeOf = (text) => text.length * 2;
const refused = (reason, more) => ({ refused: reason, ...more });

/** What users are promised of files, locks, caches and rights, in maps and lists. */
export class CoordinationModel {
  /** Counts changes of files and granted locks. */
  revision = 0;
  time = 0;
  files = new Map([["/", { content: "", revision: 0, instance: 0, owner: null }]]);
  sessions = new Map();
  locks = new Map();
  /** Locks whose holder was lost, and that are free after a delay, in this order. */
  delayed = new Set();
  /** All changes of files. */
  changes = [];
  granted = [];

  apply(command, { index, time }) {
    this.time = time;
    this.granted = [];
    for (const [id, { expiresAt }] of [...this.sessions]) if (expiresAt <= time) this.end(id, true);
    for (const name of [...this.delayed]) {
      if (this.locks.get(name)?.freeAt > time) continue;
      this.delayed.delete(name);
      if (this.locks.has(name)) this.pass(name);
    }
    const before = this.revision;
    const result = this.perform(command, index);
    const changes = this.changesAfter(before);
    const isUnseen = [...this.sessions.values()].some((session) => this.concerns(session, changes));
    return isUnseen ? { ...result, unseen: this.revision } : result;
  }

  perform(command, index) {
    const { type, session, as, holding } = command;
    if (session !== undefined && session !== null && !this.isOpen(session, as)) return refused("session");
    if (this.sessions.get(session)?.isRevoked && type !== "close" && type !== "revoke")
      return refused("session");
    const denial = this.denial(command);
    if (denial) return denial;
    if (holding) {
      const { token, holders = [] } = this.locks.get(holding.name) ?? {};
      if (token !== holding.token || holders.length === 0) return refused("lock");
    }
    return this[type](command, index);
  }

  isOpen(session, client) {
    const open = this.sessions.get(session);
    return open !== undefined && (client === undefined || open.client === client);
  }

  // Sessions

  open({ client, ttlMs }, index) {
    if (this.sessions.size >= limits.sessionsMax) return refused("full");
    const expiresAt = this.time + ttlMs + 1;
    this.sessions.set(index, { client, ttlMs, expiresAt, requests: new Map(), caches: new Map(), seen: 0 });
    return { session: index };
  }

  "keep-alive"({ session: id, live, upTo, seen = 0, as }) {
    const session = this.sessions.get(id);
    session.expiresAt = this.time + session.ttlMs + 1;
    for (const kept of [session.caches, session.requests])
      for (const request of [...kept.keys()]) {
        if (request > upTo || live.includes(request)) continue;
        if (kept === session.caches) kept.delete(request);
        else this.endRequest({ session: id, request }, false);
      }
    session.seen = Math.max(session.seen, seen);
    session.isClients ||= as !== undefined && session.caches.size > 0;
    if (session.caches.size === 0) session.isClients = false;
    return {
      claims: [...session.requests].map(([request, name]) => [request, this.tokenOf(name, id, request)]),
    };
  }

  close({ session }) {
    this.end(session, this.sessions.get(session).isRevoked === true);
    return { done: true };
  }

  revoke({ session }) {
    this.sessions.get(session).isRevoked = true;
    return { done: true };
  }

  /** Ends waiting requests first, so that the session does not get locks that it would lose at once. */
  end(id, isLost) {
    const { requests } = this.sessions.get(id);
    const held = [...requests].filter(([request, name]) => this.tokenOf(name, id, request) > 0);
    for (const request of [...requests.keys()].reverse())
      if (!held.some(([one]) => one === request)) this.endRequest({ session: id, request }, false);
    for (const [request] of held) this.endRequest({ session: id, request }, isLost);
    for (const [path, { owner }] of [...this.files]) if (owner === id) this.remove({ path });
    this.sessions.delete(id);
  }

  // Locks

  isHolder = (session, request) => (claim) => claim.session === session && claim.request === request;

  tokenOf(name, session, request) {
    const { holders, token } = this.locks.get(name);
    return holders.some(this.isHolder(session, request)) ? token : 0;
  }

  /** First come, first served. The strictest holder limits their number. */
  pass(name) {
    const lock = this.locks.get(name);
    const { holders, waiting } = lock;
    if (lock.freeAt > this.time) return;
    while (waiting.length > 0 && [waiting[0], ...holders].every(({ places }) => holders.length < places)) {
      const next = waiting.shift();
      if (holders.length === 0) lock.token = ++this.revision;
      holders.push(next);
      lock.client = this.sessions.get(next.session).client;
      this.granted.push({ session: next.session, request: next.request, token: lock.token });
    }
    if (holders.length === 0) this.locks.delete(name);
  }

  acquire({ session, request, name, mayWait, places, delayMs, isOneOfMany }) {
    const { requests } = this.sessions.get(session);
    // A repeated request changes nothing, even if it names another lock.
    if (!requests.has(request)) {
      if (requests.size >= (isOneOfMany ? limits.manyRequestsMax : limits.requestsMax))
        return refused("full");
      const lock = this.locks.get(name) ?? { token: 0, holders: [], waiting: [], client: "", freeAt: 0 };
      this.locks.set(name, lock);
      lock.waiting.push({ session, request, places, delayMs });
      this.pass(name);
      if (this.tokenOf(name, session, request) === 0 && !mayWait) {
        lock.waiting.pop();
        return { heldBy: lock.client };
      }
      requests.set(request, name);
    }
    const own = requests.get(request);
    const token = this.tokenOf(own, session, request);
    return token > 0 ? { token } : { heldBy: this.locks.get(own).client };
  }

  release(request) {
    this.endRequest(request, false);
    return { done: true };
  }

  endRequest({ session, request }, isLost) {
    const { requests } = this.sessions.get(session);
    const name = requests.get(request);
    if (name === undefined) return;
    requests.delete(request);
    const lock = this.locks.get(name);
    const holder = lock.holders.find(this.isHolder(session, request));
    lock.holders = lock.holders.filter((claim) => claim !== holder);
    lock.waiting = lock.waiting.filter((claim) => !this.isHolder(session, request)(claim));
    if (isLost && holder?.delayMs > 0) {
      lock.freeAt = Math.max(lock.freeAt, this.time + holder.delayMs);
      this.delayed.add(name);
    }
    this.pass(name);
  }

  // Files

  bytes() {
    return [...this.files].reduce(
      (sum, [path, { content }]) => sum + (path === "/" ? 0 : sizeOf(path)) + sizeOf(content),
      0,
    );
  }

  record(path, type) {
    this.changes.push({ revision: ++this.revision, path, type, readers: this.files.get(path).acl?.read });
    return this.revision;
  }

  create(path, content, owner, acl = this.aclOf(path)) {
    const file = { content, owner, acl };
    this.files.set(path, file);
    file.revision = file.instance = this.record(path, "created");
    return file;
  }

  write({ path, content, expected, session: owner }, _, acl) {
    const file = this.files.get(path);
    const conflict = this.conflict(file?.revision, expected);
    if (conflict) return conflict;
    const growth = sizeOf(content) + (file ? -sizeOf(file.content) : sizeOf(path));
    if (growth > 0 && this.bytes() + growth > limits.treeBytesMax) return refused("full");
    if (file) {
      if (file.owner !== owner) return refused("ephemeral", { path });
      file.content = content;
      file.revision = this.record(path, "written");
      return { revision: file.revision, instance: file.instance };
    }
    const folders = [];
    for (let at = parentOf(path); !this.files.has(at); at = parentOf(at)) folders.unshift(at);
    const above = parentOf(folders[0] ?? path);
    if (this.files.get(above).owner !== null) return refused("ephemeral", { path: above });
    if (this.files.size + folders.length + 1 > limits.filesMax) return refused("full");
    for (const folder of folders) this.create(folder, "", null);
    const { revision, instance } = this.create(path, content, owner, acl);
    return { revision, instance };
  }

  conflict(revision = 0, expected = revision) {
    return expected === revision ? undefined : refused("conflict", { revision });
  }

  remove({ path, expected }) {
    const file = this.files.get(path);
    const conflict = this.conflict(file?.revision, expected);
    if (conflict) return conflict;
    if (!file) return { removed: false };
    if (path === "/" || this.childrenOf(path).length > 0) return refused("has-children");
    this.record(path, "removed");
    this.files.delete(path);
    return { removed: true };
  }

  childrenOf(path) {
    const paths = [...this.files.keys()].filter((one) => one !== "/" && parentOf(one) === path);
    return paths.map((one) => one.slice(one.lastIndexOf("/") + 1)).sort();
  }

  /** All changes or none. */
  together({ changes, session, as }) {
    const { revision } = this;
    const files = structuredClone(this.files);
    const count = this.changes.length;
    const revisions = [];
    for (const [at, { type, path, expected, content, isEphemeral }] of changes.entries()) {
      const change = { type, path, expected, content, session: isEphemeral ? session : null, as };
      const result = this.denial(change) ?? this[type](change);
      if (result?.refused) {
        Object.assign(this, { revision, files });
        this.changes.length = count;
        return { ...result, at, path };
      }
      revisions.push(this.files.get(path)?.revision ?? 0);
    }
    return { revisions };
  }

  check({ path, expected }) {
    return this.conflict(this.files.get(path)?.revision, expected);
  }

  acl({ path, acl, expected }) {
    const known = this.files.get(path);
    const conflict = this.conflict(known?.aclRevision, expected);
    if (conflict) return conflict;
    if (!known) {
      const made = this.write({ path, content: "", session: null }, undefined, acl);
      if (made.refused) return made;
    }
    const file = this.files.get(path);
    file.acl = acl;
    file.aclRevision = known ? this.record(path, "rights") : file.revision;
    return { aclRevision: file.aclRevision };
  }

  // Rights

  /** A new file inherits the ACL of its folder, but the folder of the lists inherits nothing. */
  aclOf(path) {
    if (this.files.has(path) || path === "/acl") return this.files.get(path)?.acl;
    return this.aclOf(parentOf(path));
  }

  isOn(list, client) {
    const names = this.files.get(`/acl/${list}`)?.content.split(" ") ?? [];
    return list === "*" || names.includes(client) || names.includes("*");
  }

  may(client, right, path) {
    return client === undefined || this.isOn(this.aclOf(path)?.[right], client);
  }

  /** The first right that the client lacks. Members may do everything. */
  denial({ type, as, path, name, folder }) {
    const needed = {
      write: [["write", path]],
      remove: [
        ["write", path],
        ["write", path && parentOf(path)],
      ],
      check: [["read", path]],
      acquire: [["write", `/locks/${name}`]],
      cache: [["read", folder]],
      acl: [["change", path], ...(this.files.has(path) ? [] : [["write", path]])],
    };
    const lacking = needed[type]?.find(([right, at]) => !this.may(as, right, at));
    return lacking && refused("denied", { right: lacking[0], path: lacking[1] });
  }

  // Caches

  cache({ session: id, request, folder, as }) {
    const session = this.sessions.get(id);
    const { caches } = session;
    if (!caches.has(request) && caches.size >= limits.cachesMax) return refused("full");
    if (caches.size === 0) session.seen = this.revision;
    caches.set(request, folder);
    if (as !== undefined) session.isClients = true;
    return { done: true };
  }

  /** Whether files that the session caches may have changed. A change of rights concerns all files that a client caches. */
  concerns({ caches, isClients }, changes) {
    if (caches.size === 0) return false;
    const isOfRights = changes.some(({ type, path }) => type === "rights" || isWithin("/acl", path));
    const paths = [...changes.map(({ path }) => path), ...(isOfRights ? ["/acl"] : [])];
    return (
      (isClients && isOfRights) ||
      [...caches.values()].some((folder) => paths.some((path) => isWithin(folder, path)))
    );
  }

  // Comparison

  changesAfter(revision, client) {
    return this.changes.filter(
      (one) => one.revision > revision && (client === undefined || this.isOn(one.readers, client)),
    );
  }

  /** Compares everything that can be read. `before` is the revision before the latest command. */
  compare(machine, before) {
    const { revision } = this;
    deepStrictEqual(machine.query({ type: "revision" }), revision, "the revision");
    for (const as of [undefined, "x"]) {
      for (const [path, { content, revision, instance, owner, acl, aclRevision = 0 }] of this.files) {
        const lacks = this.may(as, "read", path) ? undefined : refused("denied", { right: "read", path });
        const file = { content, revision, instance, isEphemeral: owner !== null };
        deepStrictEqual(machine.query({ type: "read", path, as }), lacks ?? file, path);
        deepStrictEqual(
          machine.query({ type: "acl", path, as }),
          lacks ?? { ...acl, revision: aclRevision },
          `the ACL of ${path}`,
        );
        const names = this.childrenOf(path).filter((name) =>
          this.may(as, "read", `${path === "/" ? "" : path}/${name}`),
        );
        if (!lacks) deepStrictEqual([...pagesOf(machine, path, as)], names, `the files in ${path}`);
      }
      if (!this.may(as, "read", "/")) continue;
      const [changes, expected] = [[...changesOf(machine, before, as)], this.changesAfter(before, as)];
      // The files of a session that ends are removed in any order.
      const named = (all) => all.map(({ type, path }) => `${type} ${path}`).sort();
      deepStrictEqual(named(changes), named(expected), "what a watch returns");
      const revisions = (all) => all.map((one) => one.revision);
      if (as === undefined)
        deepStrictEqual(revisions(changes), revisions(expected), "the revisions of changes");
    }
    for (const [session, open] of this.sessions) {
      const all = [...open.requests].map(([request, name]) => [
        request,
        this.tokenOf(name, session, request),
      ]);
      const held = all.filter(([, token]) => token > 0);
      const isOutdated = this.concerns(open, this.changesAfter(before));
      const news = { revision, held, isOutdated, isNews: isOutdated || held.length > 0 };
      deepStrictEqual(
        machine.query({ type: "news", session, after: before, told: [] }),
        news,
        `session ${session}`,
      );
    }
    const last = this.changes.at(-1);
    if (last === undefined) return;
    const isUnseen = [...this.sessions.values()].some(
      (one) => one.seen < last.revision && this.concerns(one, [last]),
    );
    const isOfRights = last.type === "rights" || isWithin("/acl", last.path);
    const paths = [last.path, ...(isOfRights ? ["/acl"] : [])];
    deepStrictEqual(
      machine.query({ type: "settled", paths, revision: last.revision }),
      !isUnseen,
      "whether caches have seen a change",
    );
  }
}

function* pagesOf(machine, path, as, after) {
  const { names, next } = machine.query({ type: "list", path, after, limit: 2, as });
  yield* names;
  if (next !== undefined) yield* pagesOf(machine, path, as, next);
}

function* changesOf(machine, before, as) {
  for (let after = before; after < machine.query({ type: "revision" }); ) {
    const { changes, upTo, forgotten } = machine.query({ type: "changes", path: "/", after, as });
    if (forgotten > after) throw new Error("the latest changes are not kept");
    yield* changes.map(({ revision, path, type }) => ({ revision, path, type }));
    after = upTo;
  }
}
