import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host, keysFromSecretFile } from "@coterie/host";
import { keysFromSecret, keysFromSecrets } from "@coterie/transport";
import test from "ava";
import { type NodeOptions, openCluster } from "../../src/index.ts";
import { addressesOf } from "../../src/settings/addresses.ts";
import { settingsAtStart, settingsOf } from "../../src/settings/settings.ts";

// These tests replace the working directory and the process's warnings, so they run one after another.
const root = realpathSync(mkdtempSync(join(tmpdir(), "cluster-")));
const cwd = process.cwd();
let said: string[] = [];
process.emitWarning = (text) => void said.push(String(text));

test.beforeEach(() => {
  said = [];
});
test.after.always(() => {
  process.chdir(cwd);
  rmSync(root, { recursive: true });
});

function enter(folder: string): string {
  const path = join(root, folder);
  mkdirSync(path, { recursive: true });
  process.chdir(path);
  return path;
}

const check = (options: NodeOptions) => settingsAtStart({ ...options, log: (line) => said.push(line) });

async function start(options: NodeOptions) {
  const settings = await check(options);
  await settings.store();
  return settings;
}

/** A node that takes all settings literally. */
function literalNode(directory: string, secret?: string, cluster = "coterie"): Promise<Host> {
  const transport = secret === undefined ? {} : { security: keysFromSecret(secret) };
  return createHost({ id: "a", cluster, directory, listen: "tcp://127.0.0.1:*", transport });
}

async function leaveData(...settings: Parameters<typeof literalNode>): Promise<void> {
  await (await literalNode(...settings))[Symbol.asyncDispose]();
}

test.serial("variables may have quotes, comments and any common list separator", (t) => {
  const env = {
    COTERIE_ID: '"a"\r',
    COTERIE_DATA: "'~/data' # the volume",
    COTERIE_LISTEN: "“tcp://127.0.0.1:1”",
    COTERIE_ADVERTISE: "tcp://a:1 # this machine",
    COTERIE_FOUNDERS: '["a", "b"]',
    COTERIE_SEEDS: '"file:/seeds; tcp://[::1]:1\ndns://c:1"',
    COTERIE_RESTORE: '"/backup"',
  };
  t.like(settingsOf({}, env), {
    id: "a",
    directory: `${homedir()}/data`,
    listen: "tcp://127.0.0.1:1",
    advertise: "tcp://a:1",
    founders: ["a", "b"],
    seeds: ["file:/seeds", "tcp://[::1]:1", "dns://c:1"],
    restore: "/backup",
  });
  t.deepEqual(settingsOf({}, { COTERIE_SEEDS: "file:/my seeds, tcp://a:1" }).seeds, [
    "file:/my seeds",
    "tcp://a:1",
  ]);
});

test.serial("misspelled variables are refused, and foreign ones are not", (t) => {
  settingsOf({}, { COTERIE_PEERS: "a", COTERIE_SEEDS: "tcp://a:1" });
  t.deepEqual(said, []);
  settingsOf(
    {},
    { COTERIE_PORT: "tcp://10.0.0.1:80", COTERIE_SERVICE_HOST: "10.0.0.1", COTERIE_HTTP: "a:1" },
  );
  t.deepEqual(said, []);
  settingsOf({}, { COTERIE_SHOP_TITLE: "Hats", COTERIE_DIRECTORY: "/data" });
  t.regex(said.at(-1)!, /COTERIE_DIRECTORY.*COTERIE_DATA/);
  for (const [env, message] of [
    [{ COTERIE_FOUNDER: "a" }, /COTERIE_FOUNDER\b.*COTERIE_FOUNDERS/],
    [{ "export COTERIE_ID": "a" }, /COTERIE_ID/],
    [{ COTERIE_SEEDS: "dns://$(SERVICE):1" }, /\$\(SERVICE\)/],
  ] as const)
    t.throws(() => settingsOf({}, env), { code: "CLUSTER_OPTION", message });
});

test.serial(
  "a first start logs the full path of its data folder, and later starts say nothing [slow]",
  async (t) => {
    const folder = enter("plain");
    for (let i = 0; i < 2; i++)
      await (await openCluster({ id: "a", log: (line) => said.push(line) })).close();
    t.deepEqual(
      said.filter((line) => line.includes("folder")),
      [`a starts with a new data folder: ${join(folder, "data/coterie")}`],
    );
  },
);

test.serial("a node keeps the folder and the cluster name under which it has data", async (t) => {
  enter("quoted");
  t.is(settingsOf({}, { COTERIE_DATA: "'volume'" }).directory, "volume");
  await t.throwsAsync(start({ cluster: '"shop"' }), { code: "CLUSTER_OPTION", message: /COTERIE_CLUSTER/ });
  t.like(await start({ cluster: '"blog"', seeds: ["tcp://127.0.0.1:1"] }), { cluster: '"blog"' });
  await leaveData("'volume'", undefined, '"shop"');
  t.is(settingsOf({}, { COTERIE_DATA: "'volume'" }).directory, "'volume'");
  t.regex(said.at(-1)!, /COTERIE_DATA.*keeps using that folder/);
  t.like(await start({ directory: "'volume'", cluster: "shop" }), { id: "a", cluster: '"shop"' });
  t.regex(said.at(-1)!, /COTERIE_CLUSTER/);
});

for (const [place, directory, problem] of [
  ["next/.next/standalone", "data/coterie", /inside .*\.next,/],
  ["nuxt/.output", "data", /inside .*\.output,/],
  ["unexpanded", "$HOME/data", /contains \$HOME/],
] as const)
  test.serial(`${directory} in ${place} stops a first start, but not a node that has data`, async (t) => {
    enter(place);
    await t.throwsAsync(start({ directory }), { code: "CLUSTER_OPTION", message: problem });
    t.false(existsSync(directory));
    await leaveData(directory);
    t.like(await start({ directory }), { directory });
    t.regex(said.join(), problem);
  });

test.serial("any new folder in a build's output is refused, unless a link leads out of it", async (t) => {
  const output = enter("app/.next");
  writeFileSync("../package.json", "{}");
  for (const directory of [join(output, "volume"), "../dist/data", "../node_modules/.cache"])
    await t.throwsAsync(
      start({ directory }),
      { code: "CLUSTER_OPTION", message: /the next build/ },
      directory,
    );
  symlinkSync(root, "link", "junction");
  for (const directory of ["link/data", "../data", join(root, "build/data")]) await start({ directory });
  t.notRegex(said.join(), /the next build/);
});

test.serial(
  "a secret that others can guess stops a start, unless only this machine can connect",
  async (t) => {
    enter("placeholder");
    const guide = readFileSync(
      new URL("../../../../../docs/services/three-machines.md", import.meta.url),
      "utf8",
    );
    const secret = /^COTERIE_SECRET=(.*)$/m.exec(guide)![1]!;
    const others = [
      `"${secret}"`,
      "$(cat /run/secrets/coterie) # the same",
      "/run/secrets/coterie",
      "CHANGE_ME_PLEASE_123",
    ];
    for (const one of [secret, ...others])
      await t.throwsAsync(start({ secret: one }), { code: "CLUSTER_OPTION", message: /COTERIE_SECRET/ });
    for (const one of ["$k9%Ab%x2#Lq{}w7Zp", "/0aGk3+v9Qm1xYz8TT4="])
      t.like(await start({ secret: one }), { secret: one });
    t.like(await start({ secret, listen: "tcp://127.0.0.1:*" }), { secret });
    await leaveData("data/coterie", secret);
    await t.throwsAsync(start({ secret }), { code: "CLUSTER_OPTION", message: /is a placeholder/ });
    t.like(await start({ secret: trimmed }), { secret: trimmed, isFirstStart: false });
  },
);

const trimmed = "6f1c0d9e8b7a65432f1e0d9c8b7a6543";

test.serial("a first start that finds its port in use does not change the form of the secret", async (t) => {
  enter("busy");
  const secret = `${trimmed}\n`;
  await using other = await literalNode("other");
  await t.throwsAsync(openCluster({ secret, listen: other.transport.address, log() {} }), {
    name: "AddressInUseError",
  });
  t.like(await check({ secret }), { secret: trimmed, isFirstStart: false });
});

test.serial("a new node ignores the line break after its secret, also when it starts again", async (t) => {
  enter("trimmed");
  await check({ secret: `${trimmed}\n` });
  t.false(existsSync("data"), "nothing is written before the node holds its folder");
  t.like(await start({ secret: `${trimmed}\n` }), { secret: trimmed });
  await leaveData("data/coterie");
  t.like(await start({ secret: `${trimmed}\n` }), { secret: trimmed });
});

test.serial(
  "upgraded and new nodes keep the quotes of a secret that their cluster uses with them [slow]",
  async (t) => {
    enter("literal");
    const secret = `"${trimmed}"`;
    await leaveData("upgraded");
    t.like(await start({ directory: "upgraded", secret }), { secret });
    t.regex(said.at(-1)!, /uses them as part of the secret/);

    t.like(await start({ directory: "new", secret }), { secret: trimmed }, "it has reached no node yet");
    await leaveData("new");
    await using running = await literalNode("running", secret);
    t.like(await start({ directory: "new", secret, seeds: [running.transport.address] }), { secret });
    t.like(await start({ directory: "new", secret }), { secret });
  },
);

test.serial("a rotation accepts both secrets in each form, and ends without the quotes [slow]", async (t) => {
  enter("rotation");
  const [previousSecret, next] = [`"${trimmed}"`, "0684d2b5e7c1a9f3"];
  await leaveData("data/coterie", previousSecret);
  const { secrets } = await start({ secret: `${next}\n`, previousSecret });
  t.deepEqual(secrets, [next, trimmed, previousSecret, `${next}\n`]);
  t.regex(said.join(), /Remove COTERIE_PREVIOUS_SECRET/);
  t.deepEqual((await start({ secret: `${next}\n` })).secrets, [next]);
  for (const wrong of [
    { previousSecret },
    { secret: next, previousSecret: "short" },
    { directory: "new", secret: next, previousSecret: "replace-this-with-your-secret" },
  ])
    await t.throwsAsync(start(wrong), { code: "CLUSTER_OPTION", message: /COTERIE_PREVIOUS_SECRET/ });
  writeFileSync("secret", next);
  writeFileSync("secret.previous", `${trimmed}\n`);
  t.deepEqual(await keysFromSecretFile("secret"), keysFromSecrets([next, trimmed]));
});

test.serial(
  "the variables for certificates name three files, and make the node listen on all interfaces",
  (t) => {
    const env = { COTERIE_PEER_CERT: '"a.pem"', COTERIE_PEER_KEY: "a.key", COTERIE_PEER_CA: "ca.pem" };
    const { certificates, listen } = settingsOf({}, { ...env, COTERIE_PEER_NAME: "nodes" });
    t.deepEqual([certificates, said], [{ cert: "a.pem", key: "a.key", ca: "ca.pem", name: "nodes" }, []]);
    t.regex(listen, /:7201$/);
    t.is(settingsOf({ certificates: false }, env).certificates, undefined);
    t.throws(() => settingsOf({}, { ...env, COTERIE_PEER_CA: "" }), { message: /set COTERIE_PEER_CA\.$/ });
  },
);

test.serial(
  "a secret file gives the keys of its text, with a warning if its other copies may differ [slow]",
  async (t) => {
    enter("files");
    for (const [content, warning, text = content] of [
      [`\uFEFF${trimmed}\r\n`, /^$/],
      [`# The secret\r\n${trimmed}`, /several lines/],
      [Buffer.from(trimmed, "utf16le"), /^$/, trimmed],
    ] as const) {
      said = [];
      writeFileSync("secret", content);
      const keys = await keysFromSecretFile("secret");
      t.regex(said.join(), warning);
      t.deepEqual(keys, keysFromSecret(text.trim()));
    }
  },
);

test.serial("the default addresses use IPv6 if the machine or advertise needs it", (t) => {
  const on = (addresses: readonly string[], given: { advertise?: string; listen?: string } = {}): string[] =>
    Object.values(
      addressesOf({ listen: undefined, advertise: undefined, hasSecret: true, ...given }, () =>
        addresses.map((address) => ({
          address,
          family: address.includes(":") ? "IPv6" : "IPv4",
          internal: false,
        })),
      ),
    ).map(String);
  const both = ["fd00::2", "10.0.0.1"];
  t.deepEqual(on(both), ["tcp://0.0.0.0:7201", "tcp://10.0.0.1:7201"]);
  t.deepEqual(on(["169.254.172.2", "fe80::1", "fd00::2"]), ["tcp://[::]:7201", "tcp://[fd00::2]:7201"]);
  t.deepEqual(on(["fd00::2"], { advertise: "tcp://name:7201" }), ["tcp://[::]:7201", "tcp://name:7201"]);
  const advertise = "tcp://[fd00::2]:7201";
  t.deepEqual(on(both, { advertise }), ["tcp://[::]:7201", advertise]);
  t.deepEqual(said, []);
  on(both, { advertise, listen: "tcp://0.0.0.0:7000" });
  t.regex(said.join(), /COTERIE_LISTEN to tcp:\/\/\[::\]:7000/);
});
