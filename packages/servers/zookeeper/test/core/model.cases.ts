import { deepEqual, equal } from "node:assert/strict";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { values } from "@coterie/state-machine";
import { allowMissIfShort, depth } from "@coterie/test-support";
import test from "ava";
import { superUser } from "../../src/core/acl.ts";
import { code, op } from "../../src/core/codes.ts";
import { errorCodeOf, ZooKeeperMachine } from "../../src/core/machine.ts";
import { writeSnapshot } from "../../src/core/snapshot.ts";
import { forgesReconfiguration } from "../../src/core/writes.ts";
import { writeStat } from "../../src/core/znode.ts";
import { frameOf } from "../../src/jute/frames.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { contents, machine, restored } from "../support/machines.ts";
import { limitsOf, ZooKeeperModel } from "../support/model.ts";
import { read, readMulti, readStat, recordOf } from "../support/records.ts";

/** Two members may share equal values between nodes differently, which their snapshots show. These snapshots share nothing. */
class Machine extends ZooKeeperMachine {
  snapshot() {
    const nodes = [...this.state.tree.nodes].map(([path, node]) => {
      const acl = node.acl.map(({ perms, scheme, id }) => ({ perms, scheme, id }));
      return [path, { ...node, data: Uint8Array.from(node.data), acl }];
    });
    const sessions = [...this.state.sessions.all].map(([id, session]) => {
      return [id, { ...session, password: Uint8Array.from(session.password) }];
    });
    return writeSnapshot({ ...this.state, sessions: { all: sessions }, tree: { nodes } });
  }
}

/** The nodes of a session are deleted at once, in any order. */
const byPath = (a, b) => (`${a.path} ${a.type}` < `${b.path} ${b.type}` ? -1 : 1);

const client = { scheme: "ip", id: "127.0.0.1" };
const ann = { scheme: "digest", id: "ann:hash" };
const everyone = { perms: 31, scheme: "world", id: "anyone" };
const acls = [
  [{ perms: 31, ...ann }],
  ...[1, 2, 4, 8, 16].map((missing) => [{ ...everyone, perms: 31 - missing }]),
  [
    { ...everyone, perms: 1 },
    { perms: 30, ...ann },
  ],
  [],
  [{ perms: 31, scheme: "auth", id: "" }],
  [{ ...everyone, scheme: "unknown" }],
];
const paths = ["/a", "/a/b", "/a/b/c", "/d", "/d/e", "/d/f"];
const quotas = ["/zookeeper/quota/a", "/zookeeper/quota/a/b", limitsOf("/a"), limitsOf("/a/b")];

/** The drawn operation of each record. */
const drawn = new WeakMap();

const commandOf = (operations) => ({
  operations: operations.map((one) => {
    const record = recordOf(one);
    drawn.set(record, one);
    return [one.type, record];
  }),
});

const connecting = {
  type: "connect",
  session: 1n,
  password: Uint8Array.of(1),
  timeoutMs: 2_000,
  connection: "1",
  isNew: true,
};
const settingQuotas = {
  session: 1n,
  connection: "1",
  who: [client],
  now: 0,
  ...commandOf(
    ["/a", "/a/b", ...quotas].map((path) => {
      const data = path.endsWith("limits") ? "countHardLimit=5,byteHardLimit=9" : "";
      return { type: op.create, path, data, acl: [everyone], flag: 0 };
    }),
  ),
};

function drawWrite(model, { pick, isLikely, between, oneOf, uses }) {
  const operation = () => {
    const path = pick(isLikely(0.1) ? [...quotas, "/", "/zookeeper"] : [...paths, ...model.nodes.keys()]);
    const node = model.nodes.get(path);
    const type = oneOf({
      create: [3, () => op.create],
      create2: () => op.create2,
      createContainer: () => op.createContainer,
      createTtl: () => op.createTtl,
      delete: [2, () => op.delete],
      setData: [2, () => op.setData],
      setAcl: () => op.setAcl,
      check: () => op.check,
    });
    const flags = { [op.createContainer]: [4], [op.createTtl]: [5, 6] };
    const version = type === op.setAcl ? node?.aversion : node?.version;
    return {
      type,
      path,
      data: path.endsWith("limits")
        ? `countHardLimit=${between(1, 5)},byteHardLimit=${between(0, 12)}`
        : "x".repeat(between(0, 4)),
      version: isLikely(0.7) ? -1 : pick([version ?? 0, version ?? 0, 0, 1]),
      acl: uses("acls") && isLikely(0.25) ? pick(acls) : [everyone],
      flag: isLikely(0.02) ? pick([-1, 9]) : pick(flags[type] ?? [0, 0, 0, 1, 2, 3]),
      ttl: pick([0, 1, 50, 500, 2 ** 40 - 1, 2 ** 40]),
    };
  };
  const multi = () => ({ type: op.multi, operations: Array.from({ length: between(0, 4) }, operation) });
  const session = pick([...model.sessions.keys(), ...(isLikely(0.05) ? [1n] : [])]) ?? 1n;
  const operations = Array.from({ length: between(1, 2) }, isLikely(0.25) ? multi : operation);
  return {
    session,
    connection: isLikely(0.95) ? (model.sessions.get(session)?.connection ?? "") : "other",
    who: [client, ...(isLikely(0.3) ? [ann] : []), ...(isLikely(0.05) ? [{ scheme: "super", id: "" }] : [])],
    hasQuotas: isLikely(0.7),
    ...commandOf(operations),
  };
}

function drawCommand(model, at, run) {
  const { pick, isLikely, between, oneOf, settings } = run;
  if (model.zxid === 0) return connecting;
  // Servers have their own clocks, which have nothing to do with log time.
  const now = settings.wall + at.time + between(-20, 20);
  if (model.zxid % 2 ** 32 === 1 && run.uses("quotas")) return { type: "write", ...settingQuotas, now };
  const known = [...model.sessions];
  const [session, { connection = "" } = {}] = pick([...known, [BigInt(at.index)]]);
  const write = () => ({ ...drawWrite(model, run), now });
  const connect = () => ({
    type: "connect",
    session,
    password: Uint8Array.of(...(isLikely(0.9) ? [1, Number(session) % 256] : pick([[1], [1, 0], []]))),
    timeoutMs: pick(settings.timeouts),
    connection: isLikely(0.5) ? connection : `${at.index}`,
    isNew: isLikely(0.9) === (connection === ""),
  });
  if (known.length === 0) return connect();
  return oneOf({
    connect,
    write: [8, () => ({ type: "write", ...write() })],
    writes: [3, () => ({ type: "writes", writings: Array.from({ length: between(1, 3) }, write) })],
    emptyContainer: [
      0.5,
      () => {
        const path = pick(paths.filter((one) => !model.nodes.has(one))) ?? "/c";
        const child = `${path}/child`;
        const operations = [
          creating(path, op.createContainer),
          creating(child),
          { type: op.delete, path: child, version: -1 },
        ];
        return { type: "write", ...write(), ...commandOf(operations) };
      },
    ],
    close: [0.3, () => ({ type: "close", session })],
    touch: () => ({ type: "touch", sessions: [...known.map(([id]) => id).filter(() => isLikely(0.7)), 0n] }),
    sweep: () => (isLikely(0.8) ? { type: "sweep", now } : { type: "sweep" }),
  });
}

const errors = [
  ...["ok", "unimplemented", "badArguments", "noNode", "noAuth", "badVersion", "noChildrenForEphemerals"],
  ...["nodeExists", "notEmpty", "invalidAcl", "quotaExceeded"],
];

function checkWrite(model, command, result, time, reach) {
  const operations = command.operations.map(([, record]) => drawn.get(record));
  const expected = model.write(command, operations, time);
  equal(result.refused, expected.refused);
  equal(result.replies.length, expected.replies?.length ?? 0);
  if (result.refused) reach(`a write is refused: ${result.refused}`);
  for (const [i, [error, zxid, record]] of result.replies.entries()) {
    const { type, operations: inner } = operations[i];
    const reader = new JuteReader(record);
    const found = error !== code.ok ? {} : type === op.multi ? readMulti(inner, reader) : read(type, reader);
    deepEqual(
      { error, zxid, path: undefined, stat: undefined, ...found },
      { path: undefined, stat: undefined, ...expected.replies[i] },
    );
    reach(errors.find((name) => code[name] === error));
    reach("a transaction is rolled back", found.results?.[1] === code.ok);
  }
}

/** Compares every node and session, and the indexes of the tree. */
function checkState({ tree, sessions, zxid }, model) {
  equal(zxid, model.zxid);
  deepEqual([...sessions.all.keys()].sort(), [...model.sessions.keys()].sort());
  equal(tree.nodes.size, model.nodes.size);
  let bytes = 0;
  for (const [path, { data, acl }] of model.nodes) {
    const node = tree.get(path);
    const stat = readStat(new JuteReader(writeStat(new JuteWriter(), node).finish()));
    deepEqual([stat, `${Buffer.from(node.data)}`, node.acl], [model.statOf(path), data, acl], path);
    bytes += path.length + data.length;
  }
  equal(tree.bytes, bytes);
  for (const path of ["/a", "/a/b"]) {
    const { count, bytes } = model.usageOf(path);
    const usage = model.nodes.has(limitsOf(path)) ? `count=${count},bytes=${bytes}` : undefined;
    equal(tree.quotas.dataOf(`/zookeeper/quota${path}/zookeeper_stats`)?.toString(), usage);
  }
}

test("drawn requests get what ZooKeeper promises, also from restored servers", async (t) => {
  let model = new ZooKeeperModel();
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: depth(20),
      commands: 100,
      settings: (random) => ({
        hasTtls: random.float() < 0.8,
        hasEpochs: random.float() < 0.5,
        wall: 1_800_000_000_000,
        timeouts: random.float() < 0.5 ? [200, 2_000, 10_000] : [200_000],
      }),
      situations: [
        ...errors,
        ...["a write is refused: session", "a write is refused: moved", "a transaction is rolled back"],
        ...["a session is refused", "a session moves", "a session expires", "two sessions expire at once"],
        ...["an ephemeral node ends", "a container is swept", "a node with a TTL is swept"],
      ],
      create: (emit, { settings }) =>
        new Machine(
          {
            changed: (changes) =>
              emit(changes.map(({ type, path, acl }) => ({ type, path, acl })).sort(byPath)),
            sessionChanged: emit,
          },
          settings.hasTtls,
          settings.hasEpochs,
        ),
      model: ({ settings, reach }) => {
        model = new ZooKeeperModel(settings.hasTtls, reach);
        return undefined;
      },
      draw: (_random, _machine, at, run) => drawCommand(model, at, run),
      observe: ({ state: { tree } }) => [
        tree.bytes,
        [...tree.autoDeleted].sort(),
        [...tree.ephemerals].map(([id, owned]) => `${id} ${[...owned].sort()}`).sort(),
      ],
      inspect: (machine, command, result, { settings, reach }, { at: { time, term }, emitted }) => {
        if (settings.hasEpochs) model.zxid = Math.max(model.zxid, term * 2 ** 32);
        model.wait(time);
        if (command.type === "connect") {
          const { refused, zxid } = model.connect(command, time);
          deepEqual([result.refused, result.replies[0]?.[1]], [refused, zxid]);
          reach(refused ? "a session is refused" : "a session moves", !command.isNew);
        } else if (command.type === "write") checkWrite(model, command, result, time, reach);
        else if (command.type === "writes")
          for (const [i, one] of command.writings.entries())
            checkWrite(model, one, result.results[i], time, reach);
        else if (command.type === "close") model.close(command.session);
        else if (command.type === "sweep") model.sweep(time, command.now);
        else model.touch(command.sessions, time);
        const shown = ({ type, path, acl }) =>
          `${type} ${path} ${JSON.stringify(acl, ["perms", "scheme", "id"])}`;
        deepEqual(
          emitted.filter(Array.isArray).flat().map(shown).sort(),
          model.changes.splice(0).map(shown).sort(),
        );
        deepEqual(
          emitted.filter((one) => !Array.isArray(one)),
          model.changedSessions.splice(0),
        );
        checkState(machine.state, model);
      },
    }).catch(allowMissIfShort),
  );
});

const at = { index: 1, time: 0, term: 1 };

/** A server with an open session, on which the operations succeed. */
function serverWith(operations) {
  const server = machine();
  server.apply(connecting, at);
  const { replies } = server.apply({ ...settingQuotas, type: "write", ...commandOf(operations) }, at);
  deepEqual(new Set(replies.map(([error]) => error)), new Set([code.ok]));
  return server;
}

const creating = (path, type = op.create, data = "") => {
  const flag = type === op.createContainer ? 4 : 0;
  return { type, path, data, acl: [everyone], flag };
};

test("each change is reported with the nodes that it concerns, and failed ones are not", (t) => {
  const reported = [];
  const changed = (changes, zxid) =>
    reported.push([zxid, ...changes.map(({ type, path }) => `${type} ${path}`)]);
  const server = new ZooKeeperMachine({ changed, sessionChanged() {} });
  server.apply(connecting, at);
  const remove = (path) => ({ type: op.delete, path, version: -1 });
  const data = { type: op.setData, path: "/a", data: "", version: -1 };
  const all = [
    { ...creating("/a"), flag: 1 },
    data,
    { type: op.multi, operations: [creating("/b"), remove("/none")] },
  ];
  server.apply(
    {
      ...settingQuotas,
      type: "write",
      ...commandOf([...all, { type: op.multi, operations: [creating("/b"), remove("/b")] }]),
    },
    at,
  );
  server.apply({ type: "close", session: 1n }, at);
  t.deepEqual(reported, [
    [2, "1 /a", "4 /"],
    [3, "3 /a"],
    [5, "1 /b", "4 /", "2 /b", "4 /"],
    [6, "2 /a", "4 /"],
  ]);
});

test("a restored server deletes empty containers in the same order as the others", async (t) => {
  const containers = ["/z", "/a"].flatMap((parent) => [
    creating(parent),
    creating(`${parent}/c`, op.createContainer),
    creating(`${parent}/c/child`),
    { type: op.delete, path: `${parent}/c/child`, version: -1 },
  ]);
  const server = serverWith(containers);
  const other = await restored(server);
  for (const one of [server, other]) one.apply({ type: "sweep" }, at);
  t.false(server.state.tree.nodes.has("/z/c"));
  t.deepEqual(contents(other), contents(server));
});

test("a restored server enforces a quota inside of another one as the others do", async (t) => {
  const limiting = (path) => [
    creating(`/zookeeper/quota${path}`),
    creating(limitsOf(path), op.create, "countHardLimit=4"),
  ];
  const nodes = ["/a", "/a/b"].map((path) => creating(path));
  const server = serverWith([
    ...nodes,
    ...limiting("/a"),
    ...limiting("/a/b"),
    creating("/a/b/1"),
    creating("/a/b/2"),
  ]);
  for (const one of [server, await restored(server)]) {
    const command = { ...settingQuotas, type: "write", hasQuotas: true, ...commandOf([creating("/a/c")]) };
    t.is(one.apply(command, at).replies[0][0], code.quotaExceeded);
  }
});

test("a node in the place of a quota for the whole tree does not hide the data of other nodes", (t) => {
  const { tree } = serverWith([creating("/zookeeper/quota/zookeeper_limits")]).state;
  t.is(tree.quotas.dataOf("/a"), undefined);
});

test("an interrupted import can be repeated, and sequential nodes continue with the next number", (t) => {
  const server = machine();
  const { nodes } = server.state.tree;
  const node = { ...serverWith([creating("/a")]).state.tree.get("/a"), creates: 7, version: 3, czxid: 50 };
  const { children: _, ...stored } = node;
  const importing = { type: "import", from: "old:2181", zxid: 100, isLast: false, nodes: [["/a", stored]] };
  const child = ["/a/b", { ...stored, data: Buffer.from("x") }];
  t.deepEqual(server.apply(importing, at), { replies: [] });
  t.is(`${nodes.get("/zookeeper/import").data}`, "old:2181");
  t.deepEqual(server.apply({ ...importing, nodes: [["/a", stored], child], isLast: true }, at), {
    replies: [],
  });
  t.deepEqual(
    [nodes.has("/zookeeper/import"), [...nodes.get("/a").children], server.state.zxid],
    [false, ["b"], 101],
  );
  t.deepEqual(server.apply(importing, at), { replies: [], refused: "not-empty" });
  server.apply(connecting, at);
  const sequential = commandOf([{ ...creating("/a/n-"), flag: 2 }]);
  server.apply({ ...settingQuotas, type: "write", ...sequential }, at);
  t.true(nodes.has("/a/n-0000000007"));
  t.is(nodes.get("/a").version, 3);
});

test("a reconfiguration is stored when it has succeeded, and only one can be pending", (t) => {
  const server = serverWith([creating("/a")]);
  const ensemble = "server.1=a:1:2:participant;0.0.0.0:3\nversion=0";
  const record = new JuteWriter().text("server.2=b:1:2;3").text("").text("").long(-1).finish();
  const reconfigure = () => {
    const about = {
      ...settingQuotas,
      type: "write",
      ensemble,
      who: [superUser],
      operations: [[op.reconfig, record]],
    };
    return server.apply(about, at).replies[0][0];
  };
  const shown = () => `${server.state.tree.get("/zookeeper/config").data}`;
  t.deepEqual([reconfigure(), reconfigure()], [code.ok, code.reconfigInProgress]);
  server.apply({ type: "reconfigured", isDone: false, now: 5 }, at);
  t.is(shown(), "");
  t.is(reconfigure(), code.ok);
  const { zxid } = server.state;
  server.apply({ type: "reconfigured", isDone: true, now: 5 }, at);
  t.is(server.state.zxid, zxid + 1);
  t.regex(
    shown(),
    /^server\.1=a:1:2:participant;0\.0\.0\.0:3\nserver\.2=b:1:2:participant;0\.0\.0\.0:3\nversion=/,
  );
  t.like(server.state.tree.get("/zookeeper/config"), { mtime: 5, mzxid: server.state.zxid, version: 1 });
  t.false(server.state.tree.nodes.has("/zookeeper/reconfig"));
});

test("in logs without sweep entries, empty containers are deleted once a minute, when sessions are renewed", (t) => {
  const server = serverWith([
    creating("/c", op.createContainer),
    creating("/c/child"),
    { type: op.delete, path: "/c/child", version: -1 },
  ]);
  const hasContainerAt = (time) => {
    server.apply({ type: "touch", sessions: [1n] }, { ...at, time });
    return server.state.tree.nodes.has("/c");
  };
  t.deepEqual([hasContainerAt(59_999), hasContainerAt(60_000)], [true, false]);
});

test("only members of the current version can delete expired nodes by wall-clock time", (t) => {
  t.is(machine().versionOf({ type: "sweep", now: 1 }), machine().version);
  t.is(machine().versionOf({ type: "sweep" }), 0);
});

test("a record that ends too early is refused, and changes nothing", (t) => {
  const server = serverWith([creating("/a")]);
  const before = contents(server)[1];
  const requests = [
    creating("/b", op.create, "data"),
    { ...creating("/b", op.createTtl), flag: 5, ttl: 5 },
    { type: op.setData, path: "/a", data: "data", version: -1 },
    { type: op.setAcl, path: "/a", acl: [everyone], version: -1 },
    { type: op.delete, path: "/a", version: -1 },
    { type: op.check, path: "/a", version: -1 },
    { type: op.multi, operations: [creating("/b"), { type: op.delete, path: "/a", version: -1 }] },
  ];
  for (const request of requests) {
    const record = recordOf(request);
    for (let length = 0; length < record.length; length++) {
      const command = {
        ...settingQuotas,
        type: "write",
        operations: [[request.type, record.subarray(0, length)]],
      };
      t.not(server.apply(command, at).replies[0][0], code.ok, `${request.type} with ${length} bytes`);
    }
  }
  t.deepEqual(contents(server)[1], before);
});

test("a snapshot of a later release, or a part of one, is not opened", async (t) => {
  const head = { format: 2, zxid: 1, sweptAt: 0, sessions: [] };
  await t.throwsAsync(restored(frameOf(values().encode(head))), { message: /has format 2/ });
  const whole = Buffer.concat([...serverWith([creating("/a")]).snapshot()]);
  await t.throwsAsync(restored(whole.subarray(0, -1)), { message: /is damaged/ });
});

test("only the creation of the node that stands for a reconfiguration is a forged one", (t) => {
  const path = "/zookeeper/reconfig";
  const multi = (...operations) => ({ type: op.multi, operations });
  const removal = { type: op.delete, path, version: -1 };
  for (const [isForged, one] of [
    [true, creating(path)],
    [true, creating(path, op.createContainer)],
    [true, multi(creating("/a"), creating(path))],
    [false, creating("/a", op.create, path)],
    [false, removal],
    [false, multi(creating("/a"), removal)],
  ])
    t.is(forgesReconfiguration(one.type, recordOf(one)), isForged);
  t.false(forgesReconfiguration(op.multi, recordOf(creating(path)).subarray(0, -1)));
});

test("a restored server deletes containers of one transaction in the same order as the others", async (t) => {
  const all = ["/z", "/a"].map((path) => creating(path, op.createContainer));
  const children = all.flatMap(({ path }) => [
    creating(`${path}/child`),
    { type: op.delete, path: `${path}/child`, version: -1 },
  ]);
  const server = serverWith([{ type: op.multi, operations: all }, ...children]);
  const heard = [];
  for (const one of [server, await restored(server)]) {
    const changes = [];
    const { tree } = one.state;
    const remove = tree.delete.bind(tree);
    tree.delete = (path, header) => {
      changes.push(`${path} ${header.zxid}`);
      remove(path, header);
    };
    one.apply({ type: "sweep" }, at);
    heard.push(changes);
  }
  t.is(heard[0].length, 2);
  t.deepEqual(heard[1], heard[0]);
});

test("a node with a TTL is deleted after this time, and not at its last moment", (t) => {
  const server = new ZooKeeperMachine({ changed() {}, sessionChanged() {} }, true);
  server.apply(connecting, at);
  const node = { ...creating("/a", op.createTtl), flag: 5, ttl: 100 };
  server.apply({ ...settingQuotas, type: "write", now: 1_000, ...commandOf([node]) }, at);
  const isThereAt = (now) => {
    server.apply({ type: "sweep", now }, at);
    return server.state.tree.nodes.has("/a");
  };
  t.deepEqual([isThereAt(1_100), isThereAt(1_101)], [true, false]);
});

test("a server whose state is replaced closes the connections of sessions that have ended", async (t) => {
  const changed = [];
  const server = new ZooKeeperMachine({ changed() {}, sessionChanged: (id) => changed.push(id) });
  server.apply(connecting, at);
  changed.length = 0;
  const other = machine();
  other.apply({ ...connecting, session: 2n }, at);
  await server.restore(
    (async function* () {
      yield* other.snapshot();
    })(),
  );
  t.deepEqual(changed.toSorted(), [1n, 2n]);
});

test("an import that replaces a node keeps its children, also at a restored server", async (t) => {
  const server = machine();
  const { children: _, ...stored } = serverWith([creating("/a", op.create, "data")]).state.tree.get("/a");
  const importing = (paths, isLast) => {
    const nodes = paths.map((path) => [path, stored]);
    server.apply({ type: "import", from: "old", zxid: 100, isLast, nodes }, at);
  };
  importing(["/a", "/a/b"], false);
  importing(["/a"], true);
  const { zxid, tree } = server.state;
  t.is(tree.get("/zookeeper").pzxid, zxid);
  t.deepEqual([...tree.get("/a").children], ["b"]);
  t.deepEqual(contents(await restored(server)), contents(server));
});

test("nodes without data count towards a quota", (t) => {
  const nodes = [creating("/a", op.create, null), creating("/zookeeper/quota/a")];
  const { tree } = serverWith([...nodes, creating(limitsOf("/a"), op.create, "countHardLimit=5")]).state;
  t.is(`${tree.quotas.dataOf("/zookeeper/quota/a/zookeeper_stats")}`, "count=1,bytes=0");
});

test("a fault of the server is no answer to a client", (t) => {
  t.throws(() => errorCodeOf(new TypeError("a fault")), { message: "a fault" });
});
