import { seededRandom } from "@coterie/host";
import test from "ava";
import { openToAll, Perms, superUser } from "../../src/core/acl.ts";
import { code, event, op } from "../../src/core/codes.ts";
import { Tree } from "../../src/core/tree.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { read } from "../../src/node/reads.ts";
import { Watches } from "../../src/node/watches.ts";

const kinds = ["data", "child", "persistent", "recursive"];

test("each change is told once to every client with a watch that it concerns", (t) => {
  const random = seededRandom(1);
  const pick = (items) => items[random.between(0, items.length - 1)];
  const watches = new Watches();
  let told = [];
  const watchers = [0, 1, 2].map((id) => ({ notify: () => told.push(id) }));
  const model = new Set();
  const concerns = (type, path) => (key) => {
    const [kind, at] = key.split(" ");
    if (kind === "persistent") return at === path;
    if (kind === "recursive")
      return type !== event.childrenChanged && (at === path || at === "/" || path.startsWith(`${at}/`));
    if (type === event.deleted) return at === path;
    return at === path && (kind === "child") === (type === event.childrenChanged);
  };
  for (let i = 0; i < 3_000; i++) {
    const [kind, path, id] = [pick(kinds), pick(["/", "/a", "/a/b", "/a/b/c", "/ab"]), random.between(0, 2)];
    const key = `${kind} ${path} ${id}`;
    told = [];
    const what = random.float();
    if (what < 0.5) {
      watches.add(kind, path, watchers[id]);
      model.add(key);
    } else if (what < 0.6) {
      watches.remove(kind, path, watchers[id]);
      model.delete(key);
    } else if (what < 0.62) {
      watches.removeAll(watchers[id]);
      for (const one of model) if (one.endsWith(` ${id}`)) model.delete(one);
    } else {
      const type = random.between(1, 4);
      const concerned = [...model].filter(concerns(type, path));
      for (const one of concerned) if (/^(data|child)/.test(one)) model.delete(one);
      watches.tell({ type, path, acl: [] });
      const expected = new Set(concerned.map((one) => Number(one.split(" ")[2])));
      t.is(told.sort().join(), [...expected].sort().join(), `${i}: ${type} ${path}`);
    }
    t.is(watches.has(kind, path, watchers[id]), model.has(key));
    const all = [...watches.all()].map(([, own]) => own.size);
    t.is(
      all.reduce((sum, size) => sum + size, 0),
      model.size,
    );
    t.false(all.includes(0));
  }
});

const ann = { scheme: "digest", id: "ann:hash" };
const anyone = { scheme: "ip", id: "127.0.0.1" };
const hidden = [{ perms: Perms.all, ...ann }];

/** A tree with these nodes, and a client of its server. */
function clientOf(nodes) {
  const tree = Tree.initial();
  for (const [path, zxid, { acl = openToAll, owner = 0n, data = "" } = {}] of nodes)
    tree.create(path, { data: Buffer.from(data), acl, owner, lives: undefined }, { zxid, now: 0 });
  tree.commit();
  const events = [];
  const watcher = { notify: (type, path) => events.push(`${type} ${path}`) };
  const watches = new Watches();
  const watched = () =>
    kinds.flatMap((kind) =>
      [...new Set([...watches.all()].map(([path]) => path))]
        .filter((path) => watches.has(kind, path, watcher))
        .map((path) => `${kind} ${path}`),
    );
  const ask = (type, record, who = [anyone]) => {
    const context = { tree, watches, watcher, who, session: 5n, configuration: "" };
    try {
      return new JuteReader(read(type, new JuteReader(record.finish()), context).finish());
    } catch ({ errorCode }) {
      return errorCode;
    }
  };
  return { ask, events, watched };
}

const record = () => new JuteWriter();
const reading = (path, watch = true) => record().text(path).bool(watch);
const texts = (reader) => reader.vector(() => reader.text());

test("a client that reconnects is told what it has missed, and its other watches are restored", (t) => {
  const nodes = [
    ["/same", 1],
    ["/last", 3],
    ["/new", 4],
    ["/parent", 1],
    ["/parent/child", 5],
  ];
  const { ask, events, watched } = clientOf(nodes);
  const request = record().long(3);
  for (const paths of [
    ["/same", "/last", "/new", "/gone"],
    ["/none", "/same"],
    ["/parent", "/last", "/gone"],
    ["/p"],
    ["/r"],
  ])
    request.vector(paths, (path) => request.text(path));
  ask(op.setWatches2, request);
  t.deepEqual(events, ["3 /new", "2 /gone", "1 /same", "4 /parent", "2 /gone"]);
  t.deepEqual(watched(), [
    "data /same",
    "data /last",
    "data /none",
    "child /last",
    "persistent /p",
    "recursive /r",
  ]);
});

test("a read that is refused sets no watch, except for a node that does not exist yet", (t) => {
  const { ask, watched } = clientOf([["/a", 1, { acl: hidden }]]);
  for (const type of [op.getData, op.getChildren, op.getChildren2]) {
    t.is(ask(type, reading("/a")), code.noAuth);
    t.is(ask(type, reading("/none")), code.noNode);
  }
  t.is(ask(op.addWatch, record().text("/a").int(2)), code.badArguments);
  t.deepEqual(watched(), []);
  t.is(ask(op.exists, reading("/none")), code.noNode);
  t.deepEqual(watched(), ["data /none"]);
});

test("a client can remove each kind of its watches, and only those that it has", (t) => {
  for (const [type, kept] of [
    [1, ["data /a", "persistent /a", "recursive /a"]],
    [2, ["child /a", "persistent /a", "recursive /a"]],
    [3, []],
    [4, ["data /a", "child /a", "recursive /a"]],
    [5, ["data /a", "child /a", "persistent /a"]],
  ]) {
    const { ask, watched } = clientOf([["/a", 1]]);
    const removal = (path) => record().text(path).int(type);
    t.is(ask(op.removeWatches, removal("/a")), code.noWatcher);
    ask(op.getData, reading("/a"));
    ask(op.getChildren, reading("/a"));
    for (const mode of [0, 1]) ask(op.addWatch, record().text("/a").int(mode));
    const all = watched();
    t.is(ask(op.checkWatches, removal("/b")), code.noWatcher);
    t.is(typeof ask(op.checkWatches, removal("/a")), "object");
    t.deepEqual(watched(), all);
    ask(op.removeWatches, removal("/a"));
    t.deepEqual(watched(), kept);
  }
});

test("several reads in one request: a failed one does not affect the others", (t) => {
  const { ask } = clientOf([
    ["/a", 1, { data: "x" }],
    ["/a/b", 2],
    ["/secret", 3, { acl: hidden }],
  ]);
  const request = record();
  const all = [
    [op.getData, "/none"],
    [op.getChildren, "/a"],
    [op.getData, "/secret"],
    [op.getData, "/a"],
  ];
  for (const [type, path] of all) request.int(type).bool(false).int(-1).text(path).bool(false);
  const reply = ask(op.multiRead, request.int(-1).bool(true).int(-1));
  const next = () => [reply.int(), reply.bool(), reply.int()];
  t.deepEqual([next(), reply.int()], [[-1, false, code.noNode], code.noNode]);
  t.deepEqual([next(), texts(reply)], [[op.getChildren, false, code.ok], ["b"]]);
  t.deepEqual([next(), reply.int()], [[-1, false, code.noAuth], code.noAuth]);
  t.deepEqual([next(), `${reply.buffer()}`], [[op.getData, false, code.ok], `${Buffer.from("x")}`]);
});

test("ACLs, ephemeral nodes and the size of a subtree", (t) => {
  const readable = [...hidden, { perms: Perms.read, scheme: "world", id: "anyone" }];
  const { ask } = clientOf([
    ["/a", 1, { acl: readable }],
    ["/a/b", 2, { owner: 5n }],
    ["/a/c", 3, { owner: 6n }],
    ["/d", 4, { owner: 5n }],
  ]);
  const aclFor = (...who) => {
    const reply = ask(op.getAcl, record().text("/a"), who);
    return reply.vector(() => [reply.int(), reply.text(), reply.text()].join(" "));
  };
  t.deepEqual(aclFor(anyone), ["31 digest ann:x", "1 world anyone"]);
  for (const one of [ann, superUser]) t.deepEqual(aclFor(one), ["31 digest ann:hash", "1 world anyone"]);
  t.deepEqual(texts(ask(op.getEphemerals, record().text("/"))), ["/a/b", "/d"]);
  t.deepEqual(texts(ask(op.getEphemerals, record().text("/a"))), ["/a/b"]);
  t.is(ask(op.getAllChildrenNumber, record().text("/a")).int(), 2);
  // The server's own nodes are included.
  t.is(ask(op.getAllChildrenNumber, record().text("/")).int(), 7);
  const who = ask(op.whoAmI, record(), [{ scheme: "ip", id: "::1" }, ann]);
  t.deepEqual(
    who.vector(() => `${who.text()} ${who.text()}`),
    ["ip ::1", "digest ann"],
  );
});

test("a read sets a watch only if it is asked to, also within several reads, and an old client restores three kinds", (t) => {
  const { ask, watched } = clientOf([["/a", 1]]);
  for (const type of [op.exists, op.getData, op.getChildren, op.getChildren2])
    ask(type, reading("/a", false));
  t.deepEqual(watched(), []);
  const several = (type) =>
    record().int(type).bool(false).int(-1).text("/a").bool(true).int(-1).bool(true).int(-1);
  t.is(ask(op.multiRead, several(op.exists)), code.unimplemented);
  t.is(ask(op.removeWatches, record().text("/a").int(6)), code.badArguments);
  ask(op.multiRead, several(op.getChildren));
  t.is(typeof ask(op.setWatches, record().long(1).int(1).text("/a").int(0).int(-1)), "object");
  t.deepEqual(watched(), ["data /a", "child /a"]);
});

test("an ACL can be read with the permission to read or to administer, and not with others", (t) => {
  for (const [perms, isAllowed] of [
    [Perms.read, true],
    [Perms.admin, true],
    [Perms.write | Perms.create | Perms.delete, false],
  ]) {
    const { ask } = clientOf([["/a", 1, { acl: [{ perms, ...ann }] }]]);
    t.is(ask(op.getAcl, record().text("/a"), [ann]) !== code.noAuth, isAllowed);
  }
});
