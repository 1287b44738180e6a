// ZooKeeper's guarantees for watches: a client hears of each change that it watches, once, in order, and before it can read the
// change. A client that reconnects hears of what it has missed. Every read is compared with the model, too.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { MemorySocket } from "../../simulation/memory-socket.ts";
import { code, event, op } from "../../src/core/codes.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { admit } from "../../src/node/connection.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";
import { reading } from "../support/client.ts";
import { ZooKeeperModel } from "../support/model.ts";
import { readStat, recordOf } from "../support/records.ts";

/** As in ZooKeeper's client, `exists` is a data watch of a missing node. The order is that of `setWatches2`. */
const kinds = ["data", "exists", "child", "persistent", "recursive"];
const situations = new Situations(
  ...kinds.map((kind) => `${kind}: a watch fires`),
  ...["data", "exists", "child"].map((kind) => `${kind}: a watch has missed a change`),
  "a watch is restored",
  "a watch is removed",
  "two watches for one change",
  "a change that the client may not read",
  "a failed transaction",
  "an ephemeral node ends with its session",
  "a server with watches gets a snapshot",
);
const paths = ["/a", "/a/b", "/a/b/c", "/ab", "/d"];
const everyone = { perms: 31, scheme: "world", id: "anyone" };
const mayRead = ({ acl }) => (acl[0].perms & 1) === 1;

/** A session, with the watches that ZooKeeper's client would remember. */
class Client {
  session = 0n;
  password = new Uint8Array(16);
  zxid = 0;
  watches = Object.fromEntries(kinds.map((kind) => [kind, new Set()]));
  /** How many of the model's changes the client has passed. */
  position = 0;
  events = [];
  #replies = [];

  constructor(world, model) {
    Object.assign(this, { world, model });
  }

  async #ask(request) {
    this.world.on(this.server, () => this.socket.sendFrame(request.finish()));
    ok(await this.world.until(() => this.#replies.length > 0, 5_000), "the server replies");
    return this.#replies.shift();
  }

  async call(type, record = new Uint8Array(0)) {
    const reply = await this.#ask(new JuteWriter().int(1).int(type).raw(record));
    reply.int();
    const zxid = Number(reply.long());
    ok(zxid >= this.zxid, "a session never goes back");
    this.zxid = zxid;
    return { zxid, error: reply.int(), reply };
  }

  async disconnect() {
    this.world.on(this.server, () => this.socket.destroy());
    await this.world.runFor(1);
  }

  async connect(server) {
    this.server = server;
    this.socket = new MemorySocket((frame) => {
      const reader = new JuteReader(frame.slice());
      if (new JuteReader(frame).int() !== -1) return this.#replies.push(reader);
      const [, , , type, , path] = [
        reader.int(),
        reader.long(),
        reader.int(),
        reader.int(),
        reader.int(),
        reader.text(),
      ];
      this.events.push([type, path]);
    });
    this.world.on(server, (node) => admit(node, this.socket.asSocket));
    await this.world.runFor(1);
    const hello = new JuteWriter().int(0).long(this.zxid).int(600_000).long(this.session);
    const welcome = await this.#ask(hello.buffer(this.password));
    [, , this.session, this.password] = [welcome.int(), welcome.int(), welcome.long(), welcome.buffer()];
    const request = new JuteWriter().long(this.zxid);
    for (const kind of kinds) request.vector([...this.watches[kind]], (path) => request.text(path));
    const missed = ["data", "exists", "child"].flatMap((kind) => this.#missed(kind));
    await this.call(op.setWatches2, request.finish());
    deepEqual(this.events.splice(0), missed, "the events that the client has missed");
    this.position = this.model.changes.length;
  }

  #missed(kind) {
    return [...this.watches[kind]].flatMap((path) => {
      const node = this.model.nodes.get(path);
      const type = {
        data: node ? node.mzxid > this.zxid && event.dataChanged : event.deleted,
        exists: node && event.created,
        child: node ? node.pzxid > this.zxid && event.childrenChanged : event.deleted,
      }[kind];
      situations.reach(type ? `${kind}: a watch has missed a change` : "a watch is restored");
      if (type) this.watches[kind].delete(path);
      return type && (node === undefined || mayRead(node)) ? [[type, path]] : [];
    });
  }

  /** Compares the events with the changes since the last check. A closed connection may have missed the last ones. */
  check() {
    const events = this.events.splice(0);
    for (; this.position < this.model.changes.length; this.position++) {
      if (this.socket.destroyed && events.length === 0) return;
      const change = this.model.changes[this.position];
      const { type, path } = change;
      const isOfChildren = type === event.childrenChanged;
      const isAbove = (root) => root === "/" || `${path}/`.startsWith(`${root}/`);
      const fired = kinds.filter((kind) => {
        const watched = this.watches[kind];
        if (kind === "persistent") return watched.has(path);
        if (kind === "recursive") return !isOfChildren && [...watched].some(isAbove);
        return (type === event.deleted || isOfChildren === (kind === "child")) && watched.delete(path);
      });
      if (fired.length === 0) continue;
      for (const kind of fired) situations.reach(`${kind}: a watch fires`);
      situations.reach("two watches for one change", fired.length > 1);
      situations.reach("a change that the client may not read", !mayRead(change));
      if (mayRead(change)) deepEqual(events.shift(), [type, path], `the event of the watches ${fired}`);
    }
    deepEqual(events, [], "events without a watch");
  }

  async read(type, path, isWatching) {
    const { error, reply } = await this.call(type, reading(path, isWatching).finish());
    const node = this.model.nodes.get(path);
    equal(error, node === undefined ? code.noNode : mayRead(node) ? code.ok : code.noAuth);
    if (isWatching && error === code.noNode && type === op.exists) this.watches.exists.add(path);
    if (error !== code.ok) return;
    if (isWatching) this.watches[type === op.getChildren2 ? "child" : "data"].add(path);
    if (type === op.getData) equal(reply.text(), node.data);
    if (type === op.getChildren2)
      deepEqual(reply.vector(() => `${path}/${reply.text()}`).sort(), this.model.childrenOf(path).sort());
    const times = { ctime: 0, mtime: 0 };
    deepEqual({ ...readStat(reply), ...times }, { ...this.model.statOf(path), ...times });
  }

  async removeWatches(path, type) {
    const named = [[], ["child"], ["data", "exists"], kinds, ["persistent"], ["recursive"]][type];
    const isFound = named.filter((kind) => this.watches[kind].delete(path)).length > 0;
    const { error } = await this.call(op.removeWatches, new JuteWriter().text(path).int(type).finish());
    equal(error, isFound ? code.ok : code.noWatcher);
    situations.reach("a watch is removed", isFound);
  }

  async write(operation) {
    const { zxid, error } = await this.call(operation.type, recordOf(operation));
    const { model, session } = this;
    model.zxid = zxid;
    const expected = model.attempt(() => model.perform(operation, { session, who: [], now: 0 }));
    equal(error, expected.error);
    situations.reach("a failed transaction", expected.results?.[0] === code.ok);
  }
}

async function play({ seed, pick, isLikely, between, oneOf }) {
  const log = (host, options) => createRaft(host, { ...options, snapshotEntries: 10, trailingEntries: 0 });
  const world = new World({
    seed,
    nodes: 3,
    start: async (host, voters) => {
      const server = new Server(host, settingsOf({ log, voters, tickMs: 30_000 }));
      await server.join();
      return server;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.status.leader), 10_000);
  const { leader } = world.node("n1").status;
  const model = new ZooKeeperModel();
  const connected = async (server) => {
    const client = new Client(world, model);
    await client.connect(server);
    return client;
  };
  const writer = await connected(leader);
  const clients = [];
  for (const id of world.ids) clients.push(await connected(id));

  const operation = (path = pick(paths)) => {
    if (model.nodes.has(path))
      return { type: pick([op.setData, op.delete]), path, data: `${between(0, 99)}`, version: -1 };
    return {
      type: op.create,
      path,
      data: "",
      acl: [{ ...everyone, perms: isLikely(0.1) ? 30 : 31 }],
      flag: 0,
    };
  };
  const steps = (client) => ({
    write: [3, () => pick([writer, client]).write(operation())],
    transaction: () => writer.write({ type: op.multi, operations: [operation(), operation(), operation()] }),
    read: [4, () => client.read(pick([op.exists, op.getData, op.getChildren2]), pick(paths), isLikely(0.8))],
    addWatch() {
      const [path, mode] = [pick([...paths, "/"]), between(0, 1)];
      client.watches[kinds[3 + mode]].add(path);
      return client.call(op.addWatch, new JuteWriter().text(path).int(mode).finish());
    },
    removeWatches: () => client.removeWatches(pick(paths), between(1, 5)),
    async reconnect() {
      const path = pick(paths);
      await client.read(pick([op.exists, op.getChildren2]), path, true);
      await client.disconnect();
      for (let i = between(0, 3); i > 0; i--) await writer.write(operation(isLikely(0.5) ? path : undefined));
    },
    ephemeral: [
      0.5,
      async () => {
        const owner = await connected(pick(world.ids));
        await owner.write({ type: op.create, path: pick(paths), data: "", acl: [everyone], flag: 1 });
        model.sessions.set(owner.session, {});
        model.zxid = (await owner.call(op.closeSession)).zxid - 1;
        const { size } = model.nodes;
        model.close(owner.session);
        situations.reach("an ephemeral node ends with its session", model.nodes.size < size);
      },
    ],
    lag: [
      0.2,
      async () => {
        if (client.server === leader) return;
        await client.read(op.exists, "/d", true);
        const { tree } = world.node(client.server);
        const heal = world.partition(
          [client.server],
          world.ids.filter((id) => id !== client.server),
        );
        // After a long time, the links have dropped what was sent to the server.
        const isLong = isLikely(0.5);
        await world.runFor(isLong ? 8_000 : 100);
        for (let i = isLong ? 25 : 2; i > 0; i--) await writer.write(operation(i === 1 ? "/d" : undefined));
        await world.runFor(100);
        heal();
        ok(await world.until(() => world.node(client.server).zxid >= writer.zxid, 10_000));
        const isReplaced = world.node(client.server).tree !== tree;
        situations.reach("a server with watches gets a snapshot", isReplaced);
      },
    ],
  });

  for (let step = 0; step < 80; step++) {
    await oneOf(steps(pick(clients)));
    const { zxid } = world.node(leader);
    ok(
      await world.until(
        () => world.ids.every((id) => world.node(id).zxid >= Math.max(zxid, model.zxid)),
        10_000,
      ),
    );
    for (const client of clients) client.check();
    for (const client of clients) if (client.socket.destroyed) await client.connect(pick(world.ids));
  }
  deepEqual(world.failures, []);
}

test("watches are ordered, unique and complete, also if clients reconnect and servers fall behind [slow]", async (t) => {
  await forEachSeed(10, play);
  t.deepEqual(situations.missed, []);
});
