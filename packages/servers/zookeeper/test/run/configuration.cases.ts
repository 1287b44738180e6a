import test from "ava";
import {
  addressesOf,
  changedServers,
  readEnsemble,
  votersOf,
  writeEnsemble,
} from "../../src/core/ensemble.ts";
import { readZooCfg } from "../../src/run/configuration.ts";
import { usersOf } from "../../src/run/jaas.ts";

test("zoo.cfg is parsed with any line endings and with a byte order mark", (t) => {
  const lines = [
    "# three servers",
    "tickTime = 3000",
    "dataDir=/var/lib/zookeeper",
    "minSessionTimeout=-1",
    "maxSessionTimeout:90000",
    "jute.maxbuffer=4194304",
    "initLimit=5",
    "readonlymode.enabled=true",
    "4lw.commands.whitelist=srvr, ruok",
    "server.1=10.0.0.1\\:2888\\:3888",
    "server.2=zk2.example:2888:3888;2181",
    "server.3=10.0.0.3:2888:3888:observer;0.0.0.0:2191",
    "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
  ];
  for (const text of [lines.join("\n"), `\uFEFF${lines.join("\r\n")}\r\n`]) {
    const { servers, ...rest } = readZooCfg(text);
    t.deepEqual(rest, {
      data: "/var/lib/zookeeper",
      options: {
        tickMs: 3_000,
        sessionMsMax: 90_000,
        requestBytesMax: 4_194_304,
        words: ["srvr", "ruok"],
        readOnly: true,
        superDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
        configuration: [
          "server.1=10.0.0.1:2888:3888:participant",
          "server.2=zk2.example:2888:3888:participant;0.0.0.0:2181",
          "server.3=10.0.0.3:2888:3888:observer;0.0.0.0:2191",
          "version=0",
        ].join("\n"),
        weights: [],
      },
      observers: new Set(["3"]),
      clientPorts: new Map([
        ["1", []],
        ["2", [{ port: 2_181, address: undefined }]],
        ["3", [{ port: 2_191, address: undefined }]],
      ]),
    });
    t.deepEqual(
      [...servers],
      [
        ["1", "10.0.0.1:2888"],
        ["2", "zk2.example:2888"],
        ["3", "10.0.0.3:2888"],
      ],
    );
  }
});

test("group and weight lines set voting weights, and each server must be in one group", (t) => {
  const servers = [1, 2, 3, 4].map(
    (id) => `server.${id}=10.0.0.${id}:2888:3888${id === 4 ? ":observer" : ""}`,
  );
  const cfg = (...lines: string[]): string => [...servers, ...lines].join("\n");
  t.deepEqual(readZooCfg(cfg("group.1=1:4", "group.2=2:3", "weight.2=0")).options.weights, [
    { 1: 1 },
    { 2: 0, 3: 1 },
  ]);
  t.deepEqual(readZooCfg(cfg("weight.2=5")).options.weights, []);
  t.throws(() => readZooCfg(cfg("group.1=1:2")), { message: /but 3 is not/ });
  t.throws(() => readZooCfg(cfg("group.1=1:2:3", "group.2=3")), {
    message: /but 3 is not/,
  });
});

test("the users are those of the section Server in a JAAS file", (t) => {
  const section = (name: string, user: string): string =>
    `${name} {\n  module required\n  // user_old="x"\n  ${user}="a}b;c";\n};\n`;
  t.deepEqual(usersOf(section("QuorumServer", "user_a") + section("Server", "user_b")), { b: "a}b;c" });
  t.throws(() => usersOf(section("Client", "user_a")), { message: /has no users/ });
});

test("errors name the invalid line", (t) => {
  t.throws(() => readZooCfg("tickTime=soon"), { message: /tickTime must be a whole number/ });
  t.throws(() => readZooCfg("server.1=here"), { message: /server\.1 must be host:port/ });
});

test("the list of servers: joining, leaving, and a whole new one", (t) => {
  const ensemble = readEnsemble(
    "server.1=a:1:2:participant;0.0.0.0:3\nserver.10=[::1]:1:2:observer;b:3\nversion=1f",
  );
  t.is(ensemble.version, 31);
  t.is(
    writeEnsemble(ensemble),
    "server.1=a:1:2:participant;0.0.0.0:3\nserver.10=[::1]:1:2:observer;b:3\nversion=1f",
  );
  t.deepEqual(votersOf(ensemble.servers), ["1"]);
  t.deepEqual(addressesOf(ensemble.servers), { 1: "tcp://a:1", 10: "tcp://[::1]:1" });
  t.deepEqual(
    addressesOf(
      new Map([
        ["1", "0.0.0.0:1:2"],
        ["2", "[::]:1:2"],
      ]),
    ),
    { 1: "tcp://127.0.0.1:1", 2: "tcp://[::1]:1" },
  );
  const unsorted = new Map([
    ["10", "a"],
    ["9", "b"],
    ["2", "c"],
  ]);
  t.is(writeEnsemble({ servers: unsorted, version: 0 }), "server.2=c\nserver.9=b\nserver.10=a\nversion=0");
  const none = { joining: "", leaving: "", members: "" };
  const change = (more) => [...changedServers(ensemble.servers, { ...none, ...more }).keys()].join();
  t.is(change({}), "1,10");
  t.is(change({ joining: "server.2=c:1:2;3, server.3=d:1:2:observer;e:3", leaving: "10" }), "1,2,3");
  t.is(change({ members: "server.2=c:1:2;3\nserver.3=c:1:2;3" }), "2,3");
  for (const joining of [
    "x",
    "server.x=a:1:2;3",
    "server.2=a:1:2",
    "server.2=a:1;3",
    "server.2=a:1:2:boss;3",
    "1 server.2=a:1:2;3",
  ])
    t.throws(() => change({ joining }), { message: /-8/ }, joining);
  t.throws(() => change({ leaving: "1, 10" }), { message: /-8/ }, "there must be a voter");
});
