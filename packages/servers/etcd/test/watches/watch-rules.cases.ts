// etcd's guarantees for watches: events are ordered, unique, complete and atomic, and a client can resume after any of them.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Cluster } from "../support/cluster.ts";
import { EtcdModel, within } from "../support/model.ts";
import { bytes, calls, plain, withWireIds } from "../support/requests.ts";
import { Stream, turns } from "../support/watch-stream.ts";

const situations = new Situations(
  "an event of an earlier revision",
  "several events in one revision",
  "a revision in fragments",
  "a previous value",
  "a lease ends",
  "compacted at the start",
  "compacted while the client does not read",
  "starts at the compacted revision",
  "starts in the future",
  "resumed at another server",
  "resumed at a server that is behind",
  "requested progress",
  "periodic progress",
  "more than 1,000 revisions behind",
);

/** The store's keys, and the events of each revision. */
class History extends EtcdModel {
  events = [[], []];
  /** The keys that the current transaction has changed, in order. */
  #changed = [];

  perform(operation, revision) {
    const { type, key } = operation;
    this.#changed.push(...(type === "put" ? [key] : this.range(operation).kvs.map((kv) => kv.key)));
    return super.perform(operation, revision);
  }

  end(lease) {
    this.#changed = this.keysOf(lease).sort();
    situations.reach("a lease ends", this.#changed.length > 0);
    super.end(lease);
  }

  commit(act) {
    const before = this.keys;
    const result = super.commit(act);
    const deleted = { createRevision: 0, modRevision: this.revision, version: 0, value: "", lease: 0 };
    this.events[this.revision] ??= this.#changed.map((key) => ({
      type: this.keys.has(key) ? 0 : 1,
      kv: this.keys.get(key) ?? { key, ...deleted },
      prevKv: before.get(key),
    }));
    this.#changed = [];
    return result;
  }
}

/** A client that checks each response against the history. */
class Watcher {
  /** Each has its request, and `next`: the first revision of which the client has not heard. */
  watches = new Map();
  resume;

  constructor(history, server) {
    this.history = history;
    this.server = server;
    this.stream = new Stream(server);
  }

  create(id, { key, end, ...options }) {
    this.watches.set(id, { key, end, ...options, next: options.startRevision, parts: [], isCreated: false });
    return this.stream.create({ key: bytes(key), rangeEnd: bytes(end) }, { ...options, watchId: id });
  }

  /** Continues all watches after the last complete revision, as etcd's clients do. */
  async reconnect(server) {
    this.stream.close();
    Object.assign(this, { server, stream: new Stream(server), resume: undefined });
    for (const [id, { next, parts, isCreated, isCancelled, ...request }] of [...this.watches]) {
      situations.reach("resumed at a server that is behind", next - 1 > server.backend.api.revision);
      if (isCancelled) this.watches.delete(id);
      else await this.create(id, { ...request, startRevision: next });
    }
  }

  #eventsAt({ key, end, filters, prevKv }, revision) {
    return this.history.events[revision]
      .filter(({ type, kv }) => within(key, end).includes(kv.key) && !filters.includes(type))
      .map((event) => (prevKv ? event : { ...event, prevKv: undefined }));
  }

  /** The server has claimed that the watch has all events up to this revision. */
  advance(watch, revision) {
    for (; watch.next <= revision; watch.next++)
      deepEqual(this.#eventsAt(watch, watch.next), [], `revision ${watch.next} is missing`);
  }

  check() {
    for (const { header, watchId, events, ...response } of this.stream.responses.splice(0)) {
      const watch = this.watches.get(watchId);
      if (watchId === -1) {
        ok(!response.canceled, response.cancelReason);
        situations.reach("requested progress");
        for (const one of this.watches.values()) if (one.isCreated) this.#checkProgress(one, header);
        continue;
      }
      equal(watch?.isCreated, !response.created, "a watch is created first, and nothing follows its end");
      if (response.created)
        Object.assign(watch, { isCreated: true, next: watch.next || header.revision + 1 });
      else if (response.canceled) this.#checkEnd(watchId, response);
      else if (events.length > 0) this.#checkEvents(watch, plain(events), response.fragment);
      else {
        ok(watch.progressNotify);
        situations.reach("periodic progress");
        this.#checkProgress(watch, header);
      }
    }
  }

  #checkProgress(watch, { revision }) {
    ok(watch.parts.length === 0 && revision >= watch.next - 1, "progress never goes back");
    this.advance(watch, revision);
  }

  #checkEnd(id, { compactRevision }) {
    const { next, startRevision, isCancelled } = this.watches.get(id);
    this.watches.delete(id);
    if (compactRevision === 0) return ok(isCancelled, "only the client cancels a watch");
    ok(next < compactRevision && compactRevision <= this.history.compacted, "the watch has lost history");
    situations.reach(
      next === startRevision ? "compacted at the start" : "compacted while the client does not read",
    );
  }

  #checkEvents(watch, events, isFragment) {
    watch.parts.push(...events);
    ok(!isFragment || watch.fragment, "a revision is split only for a client that has asked for it");
    situations.reach("a revision in fragments", isFragment);
    if (isFragment) return;
    const all = watch.parts.splice(0);
    const revision = all[0].kv.modRevision;
    ok(revision >= watch.next, `revision ${revision} is repeated or out of order`);
    this.advance(watch, revision - 1);
    const { compacted } = this.history;
    // Compaction removes previous values.
    const shown = (list) => (revision <= compacted ? list.map(({ type, kv }) => ({ type, kv })) : list);
    deepEqual(shown(all), shown(this.#eventsAt(watch, watch.next++)));
    situations.reach("an event of an earlier revision", revision === watch.startRevision);
    situations.reach(
      "starts at the compacted revision",
      revision === watch.startRevision && revision === compacted,
    );
    situations.reach("several events in one revision", all.length > 1);
    situations.reach("a previous value", all[0].prevKv !== undefined);
  }
}

const large = "x".repeat(800_000);

async function play(draws) {
  const { pick, isLikely, between } = draws;
  const cluster = new Cluster();
  cluster.now = pick([0, 1e6, 5e9]);
  const servers = [await cluster.server("a"), await cluster.server("b")];
  for (const { backend } of servers) backend.progressMs = 1_000;
  const history = Object.assign(new History(), { time: cluster.now });
  const watchers = [0, 0, 1].map((i) => new Watcher(history, servers[i]));
  let lastId = 0;
  let largeLeft = isLikely(0.1) ? 1 : 0;

  const send = (call, request) => {
    const [path, message] = calls[call](request);
    return pick(servers).call(path, withWireIds(message), {});
  };
  const write = (...success) => {
    history.txn(undefined, { compare: [], success, failure: [] });
    return send("txn", { compare: [], success, failure: [] });
  };
  const put = (key, value = `${between(0, 99)}`) => ({
    type: "put",
    key,
    value,
    lease: pick([0, ...history.leases.keys()]),
  });
  const range = () =>
    pick([
      ["a", ""],
      ["b", ""],
      ["a", "c"],
      ["b", "e"],
      ["a", "\0"],
    ]);
  const removal = ([key, end]) => ({ type: "delete", key, end });
  /** Lets a client that reads receive everything that its server has applied. */
  const settle = async () => {
    for (let i = 0; i < 1 + history.revision / 1_000; i++) {
      await turns();
      cluster.pass(0);
    }
    for (const watcher of watchers) {
      watcher.check();
      if (watcher.resume !== undefined) continue;
      for (const watch of watcher.watches.values()) {
        ok(watch.isCreated && !watch.isCancelled, "requests are answered");
        watcher.advance(watch, watcher.server.backend.api.revision);
      }
    }
  };

  const steps = (watcher) => ({
    put: [4, () => write(put(pick(["a", "b", "c", "d"])))],
    delete: () => write(removal(range())),
    transaction: () => write(put("d"), pick([put("b"), removal(["a", "c"])]), put("c")),
    large: () => (largeLeft-- > 0 ? write(put("a", large), put("b", large), put("c")) : undefined),
    grant() {
      const request = { ID: ++lastId, TTL: between(2, 4) };
      history.grant(undefined, request);
      return send("grant", request);
    },
    wait() {
      cluster.pass(1_000);
      history.wait(1_000);
      return pick(servers).backend.api.propose({ type: "tick" });
    },
    compact() {
      const revision = history.revision - pick([0, 0, 1, 5]);
      if (revision <= Math.max(1, history.compacted)) return undefined;
      history.compact(undefined, { revision });
      return send("compact", { revision });
    },
    watch: [
      3,
      () => {
        const [key, end] = range();
        const { revision, compacted } = history;
        const startRevision = pick([0, 0, compacted, between(1, revision), revision + 2]);
        situations.reach("starts in the future", startRevision > revision);
        const options = { prevKv: isLikely(0.5), fragment: isLikely(0.5), progressNotify: isLikely(0.3) };
        return watcher.create(++lastId, {
          key,
          end,
          startRevision,
          filters: pick([[], [], [0], [1]]),
          ...options,
        });
      },
    ],
    cancel() {
      const [id, watch] = pick([...watcher.watches]) ?? [];
      return watch && Object.assign(watch, { isCancelled: true }) && watcher.stream.cancel(id);
    },
    progress: () => watcher.stream.requestProgress(),
    pause: () => (watcher.resume ??= watcher.stream.pause()),
    resume() {
      const { resume } = watcher;
      watcher.resume = undefined;
      return resume?.();
    },
    reconnect() {
      const server = pick(servers);
      situations.reach("resumed at another server", server !== watcher.server && watcher.watches.size > 0);
      return watcher.reconnect(server);
    },
  });

  for (let step = 0; step < 60; step++) {
    await draws.oneOf(steps(pick(watchers)));
    await settle();
  }
  if (draws.isFirst) {
    const watcher = new Watcher(history, servers[0]);
    watchers.push(watcher);
    await watcher.create(++lastId, {
      key: "a",
      end: "\0",
      startRevision: history.revision + 1,
      filters: [],
      fragment: true,
    });
    await write(put("a", large), put("b", large), put("c"));
    for (let i = 0; i < 1_010; i++) await write(put(i % 500 === 9 ? "a" : "b"));
    await watchers[0].create(++lastId, {
      key: "a",
      end: "",
      startRevision: history.revision - 1_009,
      filters: [],
    });
    situations.reach("more than 1,000 revisions behind");
  }
  for (const watcher of watchers) {
    await watcher.server.backend.catchUp();
    await watcher.resume?.();
    watcher.resume = undefined;
  }
  await settle();
}

test("watches are ordered, unique, complete, atomic and resumable, with compaction and slow clients [slow]", async (t) => {
  await forEachSeed(30, play);
  t.deepEqual(situations.missed, []);
});
