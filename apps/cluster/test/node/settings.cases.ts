import { parseEndpoint } from "@coterie/server/internal";
import test from "ava";
import { type NodeFlags, parseSettings } from "../../src/node/settings.ts";

const flags: NodeFlags = {
  id: "n1",
  cluster: "demo",
  directory: "data/n1",
  http: "127.0.0.1:7101",
  peers: "n1=tcp://127.0.0.1:7201,n2=tcp://127.0.0.1:7202",
};

test("settings are read from flags", (t) => {
  const settings = parseSettings(flags);
  t.deepEqual(settings.http, { host: "127.0.0.1", port: 7101 });
  t.deepEqual(
    [...settings.peers],
    [
      ["n1", "tcp://127.0.0.1:7201"],
      ["n2", "tcp://127.0.0.1:7202"],
    ],
  );
});

test("with seeds, only this node's address is required", (t) => {
  const settings = parseSettings({
    ...flags,
    peers: "n1=tcp://127.0.0.1:7201,n2,n3",
    seeds: "tcp://h:1,tcp://i:2",
  });
  t.deepEqual(settings.voters, ["n1", "n2", "n3"]);
  t.deepEqual([...settings.peers.keys()], ["n1"]);
  t.deepEqual(settings.seeds, ["tcp://h:1", "tcp://i:2"]);
});

test("a port without a host is on loopback, and IPv6 addresses are in brackets", (t) => {
  t.deepEqual(parseEndpoint("http", "8080"), { host: "127.0.0.1", port: 8080 });
  t.deepEqual(parseEndpoint("http", "[::1]:8080"), { host: "::1", port: 8080 });
  t.deepEqual(parseEndpoint("http", "localhost:0"), { host: "localhost", port: 0 });
});

test("a node that listens on every interface needs --advertise", (t) => {
  const inContainer = { ...flags, peers: "n1=tcp://0.0.0.0:7201,n2=tcp://b:7201", keys: "keys" };
  t.throws(() => parseSettings(inContainer), { code: "SETTINGS", message: /--advertise tcp:\/\/HOST:PORT/ });
  const { listen, advertise } = parseSettings({ ...inContainer, advertise: "tcp://a:7201" });
  t.deepEqual([listen, advertise], ["tcp://0.0.0.0:7201", "tcp://a:7201"]);
  // The same --peers for all nodes, and a separate --listen for this one.
  const same = { ...inContainer, peers: "n1=tcp://a:7201,n2=tcp://b:7201", listen: "tcp://0.0.0.0:7201" };
  t.like(parseSettings(same), { listen: "tcp://0.0.0.0:7201", advertise: "tcp://a:7201" });
});

test("when other machines can connect, --keys or --insecure is required", (t) => {
  const open = { ...flags, peers: "n1=tcp://10.0.0.1:7201,n2=tcp://10.0.0.2:7201" };
  t.throws(() => parseSettings(open), { code: "SETTINGS", message: /--keys FOLDER .* or --insecure/ });
  t.true(parseSettings({ ...open, insecure: true }).insecure);
  t.is(parseSettings({ ...open, keys: "keys" }).keys, "keys");
});

test("a node that joins has no initial voters, and needs the addresses of other nodes", (t) => {
  const { peers: _, ...rest } = flags;
  const joining = parseSettings({ ...rest, listen: "tcp://127.0.0.1:7203", join: "tcp://127.0.0.1:7201" });
  t.deepEqual([joining.voters, joining.seeds], [[], ["tcp://127.0.0.1:7201"]]);
  const told = parseSettings({ ...flags, join: true });
  t.deepEqual([told.voters, told.seeds, told.peers.size], [[], [], 2]);
  t.throws(() => parseSettings({ ...rest, listen: "tcp://127.0.0.1:7203", join: true }), {
    message: /--join: write tcp/,
  });
  t.throws(() => parseSettings(rest), { message: /--peers must name every initial node/ });
});

const bad: [name: string, change: Partial<NodeFlags>, message: RegExp][] = [
  ["this node missing from the peers", { id: "n3" }, /no address for this node: add n3=tcp/],
  ["no peers at all", { peers: "" }, /--peers/],
  ["a peer without an address", { peers: "n1=tcp://127.0.0.1:7201,n2" }, /"n2" is not ID=tcp:\/\/HOST:PORT/],
  ["a seed that is not an address", { seeds: "n2" }, /--seeds "n2": write tcp:/],
  [
    "this node without an address, though there is a seed",
    { peers: "n1,n2", seeds: "tcp://h:1" },
    /no address for this node/,
  ],
  ["a peer on another protocol", { peers: "n1=http://127.0.0.1:7201" }, /is not ID=tcp/],
  ["a peer named twice", { peers: `${flags.peers},n1=tcp://127.0.0.1:7203` }, /names n1 twice/],
  ["an address given twice", { peers: `${flags.peers},n3=tcp://127.0.0.1:7201` }, /to two nodes/],
  ["a name with a slash", { id: "../n1" }, /--id "\.\.\/n1"/],
  ["an empty cluster name", { cluster: "" }, /--cluster ""/],
  ["a port out of range", { http: "127.0.0.1:70000" }, /--http/],
  ["HTTP for other machines", { http: "0.0.0.0:7101" }, /no login.*--insecure-http/],
  ["no port", { http: "localhost" }, /--http/],
  ["an address with too many colons", { http: "::1:80" }, /--http/],
];

for (const [name, change, message] of bad)
  test(`bad settings: ${name}`, (t) => {
    t.throws(() => parseSettings({ ...flags, ...change }), { code: "SETTINGS", message });
  });

test("seeds are addresses, DNS names or files", async (t) => {
  const { peers: _, ...rest } = flags;
  const found = (seeds: string) =>
    parseSettings({ ...rest, peers: "n1=tcp://127.0.0.1:7201,n2", seeds }).seeds;
  const each = ["tcp://h:1", "dns://coterie-nodes:7201", "file:/etc/coterie/seeds"];
  t.deepEqual(found(each.join(", ")), each);
  for (const wrong of ["h:1", "dns://h", "dns://h/a:1", "file:", ""])
    t.throws(() => found(wrong), { code: "SETTINGS", message: /write tcp:.* dns:.* or file:PATH/ }, wrong);
});
