import { deepStrictEqual, ok } from "node:assert/strict";
import { limits } from "../../src/core/limits.ts";

const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";
const isWithin = (folder, path) => folder === "/" || path === folder || path.startsWith(`${folder}/`);
const sizeOf = (content) => content.length * (typeof content === "string" ? 2 : 1);
const refused = (reason, more) => ({ refused: reason, ...more });

export const situations = [
  ...["open", "acquire", "cache", "write", "together", "acl"].map((type) => `${type}: full`),
  ...["acquire", "cache", "write", "remove", "together", "acl"].map((type) => `${type}: denied`),
  ...["write", "remove", "together", "acl"].map((type) => `${type}: conflict`),
  ...["write", "remove", "together"].map((type) => `${type}: lock`),
  ...["write: ephemeral", "remove: has-children", "keep-alive: session"],
  "a lease ends in this millisecond",
  "a lease ends in the next millisecond",
  "two sessions expire at once",
  "a session ends with ephemeral files",
  "a revoked session is closed while it holds a lock",
  "a delay ends in this millisecond",
  "a second holder is lost during a delay",
  "two waiting requests are granted at once",
  "an exclusive holder keeps out a request that would share",
  "a holder with few places keeps out a request with more",
  "a holder other than the first keeps out a request with more places",
  "a request with few places waits for holders with more",
  "a request that would fit waits behind a stricter one",
  "holders with different places share a lock",
  "a lost holder has another delay than one that stays",
  "a request is repeated with other places",
  "two sessions have the same deadline",
  "a transaction is undone",
  "a transaction is full before a smaller write",
  "a writer waits for two caches",
  "a client's cache waits for a change of rights",
  "changes are forgotten",
  "a second page of changes",
  "a second page of files",
  "a second page of locks",
  "a second page of sessions",
  "a client does not see a change",
];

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
  /** Changes up to this revision are no longer kept. */
  forgotten = 0;
  /** What the latest command must report to its listener. */
  events = {};
  /** The revision, and what the caches had seen, before the latest command. */
  before = {};

  constructor(reach) {
    this.reach = reach;
  }

  apply(command, { index, time }) {
    this.time = time;
    this.events = { granted: [], awaited: [], revoked: [] };
    this.before = { revision: this.revision, seen: this.seenByCaches() };
    const ends = [...this.sessions.values()].map(({ expiresAt }) => expiresAt - time);
    this.reach("a lease ends in this millisecond", ends.includes(0));
    this.reach("a lease ends in the next millisecond", ends.includes(1));
    const past = ends.filter((ms) => ms <= 0);
    this.reach("two sessions have the same deadline", new Set(past).size < past.length);
    this.reach("two sessions expire at once", ends.filter((ms) => ms <= 0).length > 1);
    for (const [id, { expiresAt }] of [...this.sessions]) if (expiresAt <= time) this.end(id, true);
    for (const name of [...this.delayed]) {
      if (this.locks.get(name)?.freeAt > time) continue;
      this.reach("a delay ends in this millisecond", this.locks.get(name)?.freeAt === time);
      this.delayed.delete(name);
      if (this.locks.has(name)) this.pass(name);
    }
    const before = this.revision;
    const result = this.perform(command, index);
    const changes = this.changesAfter(before);
    const awaited = [...this.sessions.keys()].filter((id) => this.concerns(this.sessions.get(id), changes));
    this.events.awaited = awaited;
    this.reach("a writer waits for two caches", awaited.length > 1);
    const refusal = `${command.type}: ${result.refused}`;
    if (situations.includes(refusal)) this.reach(refusal);
    if (this.changesAfter(this.forgotten).length >= 2 * limits.changesMax)
      this.forgotten = this.changes.at(-limits.changesMax).revision - 1;
    return awaited.length > 0 ? { ...result, unseen: this.revision } : result;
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
    const { isRevoked = false } = this.sessions.get(session);
    this.reach(
      "a revoked session is closed while it holds a lock",
      isRevoked && this.heldBy(session).length > 0,
    );
    this.end(session, isRevoked);
    return { done: true };
  }

  revoke({ session }) {
    this.sessions.get(session).isRevoked = true;
    this.events.revoked.push(session);
    return { done: true };
  }

  /** Ends waiting requests first, so that the session does not get locks that it would lose at once. */
  end(id, isLost) {
    const { requests } = this.sessions.get(id);
    const held = this.heldBy(id);
    for (const request of [...requests.keys()].reverse())
      if (!held.some(([one]) => one === request)) this.endRequest({ session: id, request }, false);
    for (const [request] of held) this.endRequest({ session: id, request }, isLost);
    this.reach("a session ends with ephemeral files", this.filesOf(id).length > 1);
    for (const path of this.filesOf(id)) this.remove({ path });
    this.sessions.delete(id);
  }

  filesOf(session) {
    return [...this.files.keys()].filter((path) => this.files.get(path).owner === session).sort();
  }

  // Locks

  heldBy(session) {
    return [...this.sessions.get(session).requests]
      .map(([request, name]) => [request, this.tokenOf(name, session, request)])
      .filter(([, token]) => token > 0);
  }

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
    const count = holders.length;
    while (waiting.length > 0 && [waiting[0], ...holders].every(({ places }) => holders.length < places)) {
      const next = waiting.shift();
      if (holders.length === 0) lock.token = ++this.revision;
      holders.push({ ...next, since: this.time });
      this.reach("two waiting requests are granted at once", holders.length > count + 1);
      lock.client = this.sessions.get(next.session).client;
      this.events.granted.push({ session: next.session, request: next.request, token: lock.token });
    }
    if (holders.length === 0) this.locks.delete(name);
    else this.noteMixedPlaces(lock);
  }

  /** Callers may ask for the same lock with different numbers of places. */
  noteMixedPlaces({ holders, waiting: [next, ...later] }) {
    const hasRoom = ({ places }) => holders.length < places;
    this.reach(
      "holders with different places share a lock",
      holders.some(({ places }) => places !== holders[0].places),
    );
    if (next === undefined) return;
    if (hasRoom(next)) {
      this.reach("an exclusive holder keeps out a request that would share", holders.length === 1);
      this.reach("a holder with few places keeps out a request with more", holders.length > 1);
      this.reach("a holder other than the first keeps out a request with more places", hasRoom(holders[0]));
    } else if (holders.every(hasRoom)) {
      this.reach("a request with few places waits for holders with more");
      this.reach("a request that would fit waits behind a stricter one", later.some(hasRoom));
    }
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
    const { holders, waiting } = this.locks.get(own);
    const claim = [...holders, ...waiting].find(this.isHolder(session, request));
    this.reach("a request is repeated with other places", own === name && claim.places !== places);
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
      this.reach("a second holder is lost during a delay", lock.freeAt > this.time + holder.delayMs);
      this.reach(
        "a lost holder has another delay than one that stays",
        lock.holders.some(({ delayMs }) => delayMs !== holder.delayMs),
      );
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
    const { acl, owner } = this.files.get(path);
    this.changes.push({
      revision: ++this.revision,
      path,
      type,
      readers: acl?.read,
      isEphemeral: owner !== null,
    });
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
        const isSmaller = (later) => later.type === "write" && sizeOf(later.content) < sizeOf(content);
        this.reach(
          "a transaction is full before a smaller write",
          result.refused === "full" && changes.slice(at + 1).some(isSmaller),
        );
        this.reach("a transaction is undone", this.revision > revision + 1);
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
    const names = `${Buffer.from(this.files.get(`/acl/${list}`)?.content ?? "")}`.split(/[ \n]/);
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

  seenByCaches() {
    return [...this.sessions]
      .filter(([, { caches }]) => caches.size > 0)
      .map(([id, { seen }]) => `${id} ${seen}`);
  }

  /** Whether files that the session caches may have changed. A change of rights concerns all files that a client caches. */
  concerns({ caches, isClients }, changes) {
    if (caches.size === 0) return false;
    const isOfRights = changes.some(({ type, path }) => type === "rights" || isWithin("/acl", path));
    this.reach("a client's cache waits for a change of rights", isOfRights && isClients === true);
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

  /** Compares the events of the latest command, and what reads show now. */
  compare(machine, command, emitted, run) {
    const ofKind = (kind) => emitted.flatMap((event) => event[kind] ?? []);
    const awaited = ofKind("awaited").sort((a, b) => a - b);
    deepStrictEqual(
      { granted: ofKind("granted"), awaited, revoked: ofKind("revoked") },
      this.events,
      "the events",
    );
    const seen = this.seenByCaches();
    const changed = machine.own.changed.splice(0);
    if (this.revision > this.before.revision || this.before.seen.some((one) => !seen.includes(one)))
      deepStrictEqual(changed, [this.revision], "watches and writers are not woken");
    const { type, as, isOneOfMany } = command;
    const needs = [true, type === "cache", as || type === "acl", type === "revoke", isOneOfMany];
    deepStrictEqual(machine.versionOf(command), needs.findLastIndex(Boolean), "the version of the command");
    deepStrictEqual(machine.query({ type: "revision" }), this.revision, "the revision");
    const sizes = [this.revision, this.bytes(), this.files.size, this.sessions.size, this.locks.size];
    deepStrictEqual(machine.digest(), sizes.join(), "the digest");
    this.adoptOrder(machine);
    const reader = run.pick([undefined, undefined, "x", "y"]);
    const ask = (query) => machine.query({ ...query, as: reader });
    this.compareFiles(ask, reader, run);
    this.compareChanges(ask, reader, run);
    this.compareCaches(ask, reader, run);
    const passedMs = run.pick([0, 2, 100]);
    machine.own.nowMs += passedMs;
    this.compareOverview(ask, reader, this.time + passedMs, run);
  }

  /** The files of a session that ends are removed in any order. */
  adoptOrder(machine) {
    const after = Math.max(this.forgotten, this.before.revision);
    const actual = [];
    for (let from = after; from < this.revision;) {
      const { changes, upTo } = machine.query({ type: "changes", path: "/", after: from });
      ok(upTo > from, "a watch makes no progress");
      actual.push(...changes);
      from = upTo;
    }
    const removals = this.changesAfter(this.before.revision).filter(({ type }) => type === "removed");
    for (const { revision, path } of actual) {
      const own = removals.find((one) => one.revision === revision);
      const other = removals.find((one) => one.path === path && one.isEphemeral && !one.isPlaced);
      if (!own?.isEphemeral || !other) continue;
      [own.path, own.readers, other.path, other.readers] = [other.path, other.readers, own.path, own.readers];
      own.isPlaced = true;
    }
  }

  readDenial(as, path) {
    return this.denial({ type: "check", as, path });
  }

  compareFiles(ask, as, { between }) {
    for (const path of new Set([...this.files.keys(), "/a/b", "/acl/ops"])) {
      const lacks = this.readDenial(as, path);
      const { content, revision, instance, owner, aclRevision = 0 } = this.files.get(path) ?? {};
      const file =
        content === undefined ? null : { content, revision, instance, isEphemeral: owner !== null };
      deepStrictEqual(ask({ type: "read", path }), lacks ?? file, path);
      const acl = { ...this.aclOf(path), revision: aclRevision };
      deepStrictEqual(ask({ type: "acl", path }), lacks ?? acl, `the ACL of ${path}`);
      const [after, limit] = [[undefined, undefined, "a", "aa", "b"][between(0, 4)], between(1, 3)];
      const all = this.childrenOf(path).filter(
        (name) => name > (after ?? "") && this.may(as, "read", `${path === "/" ? "" : path}/${name}`),
      );
      const { page: names, next } = pageOf(all, limit);
      deepStrictEqual(
        ask({ type: "list", path, after, limit }),
        lacks ?? { names, next },
        `the files in ${path}`,
      );
      this.reach("a second page of files", !lacks && after !== undefined && next !== undefined);
    }
  }

  compareChanges(ask, as, { pick, between }) {
    const { forgotten } = this;
    const [path, after] = [pick(["/", "/", "/a", "/a/b"]), between(forgotten - 1, this.revision + 1)];
    const within = (client) =>
      this.changesAfter(Math.max(after, forgotten), client).filter((one) => isWithin(path, one.path));
    const changes = within(as)
      .slice(0, limits.pageMax)
      .map(({ revision, path, type }) => ({ revision, path, type }));
    const upTo = changes[limits.pageMax - 1]?.revision ?? Math.max(after, this.revision);
    const lacks = this.readDenial(as, path);
    deepStrictEqual(ask({ type: "changes", path, after }), lacks ?? { changes, upTo, forgotten }, "a watch");
    if (lacks) return;
    this.reach("changes are forgotten", forgotten > Math.max(0, after));
    this.reach("a second page of changes", within(as).length > limits.pageMax);
    this.reach("a client does not see a change", within(as).length < within().length);
  }

  compareCaches(ask, as, { pick, between, isLikely }) {
    const { revision, forgotten } = this;
    for (const [session, open] of this.sessions) {
      const held = this.heldBy(session);
      const told = [1, 2, 3, 4, 5, 6].filter(() => isLikely(0.7));
      const after = pick([this.before.revision, between(forgotten - 1, revision)]);
      const isOutdated =
        (open.caches.size > 0 && after < forgotten && after < revision) ||
        this.concerns(open, this.changesAfter(after));
      const isNews = isOutdated || held.some(([request]) => !told.includes(request));
      const revoked = open.isRevoked && { isRevoked: true };
      const news = this.isOpen(session, as) ? { revision, held, isOutdated, isNews, ...revoked } : null;
      deepStrictEqual(ask({ type: "news", session, after, told }), news, `session ${session}`);
    }
    deepStrictEqual(
      ask({ type: "settled", paths: ["/a"], revision: revision + 1 }),
      false,
      "a future change",
    );
    const change = pick(this.changes.slice(-3));
    if (change === undefined) return;
    const isUnseen = [...this.sessions.values()].some(
      (one) => one.seen < change.revision && this.concerns(one, [change]),
    );
    const isOfRights = change.type === "rights" || isWithin("/acl", change.path);
    const paths = [change.path, ...(isOfRights ? ["/acl"] : [])];
    deepStrictEqual(
      ask({ type: "settled", paths, revision: change.revision }),
      !isUnseen,
      "whether caches have seen a change",
    );
  }

  /** The lists of locks and sessions for operators. */
  compareOverview(ask, as, now, { pick, between }) {
    const limit = between(1, 3);
    const nodes = (claims) => claims.map(({ session }) => this.sessions.get(session).client);
    const after = pick(["", "", "door", "e"]);
    const readable = [...this.locks.keys()].filter(
      (name) => name > after && this.may(as, "read", `/locks/${name}`),
    );
    const { page: names, next } = pageOf(readable.sort(), limit);
    const locks = names.map((name) => {
      const { holders, token, waiting } = this.locks.get(name);
      const sessions = holders.map(({ session }) => session);
      const heldForMs = holders[0] && now - holders[0].since;
      return { name, holders: nodes(holders), sessions, token, heldForMs, waiting: nodes(waiting) };
    });
    deepStrictEqual(ask({ type: "locks", after, limit }), { names, locks, next }, "the list of locks");
    this.reach("a second page of locks", after !== "" && next !== undefined);

    const first = pick([0, 0, ...this.sessions.keys()]);
    const ids = pageOf(
      [...this.sessions.keys()].filter((id) => id > first && this.isOpen(id, as)),
      limit,
    );
    const sessions = ids.page.map((id) => {
      const { client, ttlMs, expiresAt, isRevoked = false, requests } = this.sessions.get(id);
      const named = (isHeld) =>
        [...requests]
          .filter(([request, name]) => this.tokenOf(name, id, request) > 0 === isHeld)
          .map(([, name]) => name);
      const [locks, waitsFor, files] = [named(true), named(false), this.filesOf(id)];
      const counts = { locks: locks.length, waitsFor: waitsFor.length, files: files.length };
      const expiresInMs = Math.max(0, expiresAt - 1 - now);
      return {
        id,
        node: client,
        leaseMs: ttlMs,
        expiresInMs,
        isEnding: isRevoked,
        locks,
        waitsFor,
        files,
        counts,
      };
    });
    const expected = { sessions, next: ids.next };
    deepStrictEqual(ask({ type: "sessions", after: first, limit }), expected, "the list of sessions");
    this.reach("a second page of sessions", first > 0 && ids.next !== undefined);
  }
}

const pageOf = (all, limit) => ({
  page: all.slice(0, limit),
  next: all.length > limit ? all[limit - 1] : undefined,
});
