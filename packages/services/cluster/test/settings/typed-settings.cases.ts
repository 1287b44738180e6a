import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "@coterie/host";
import test from "ava";
import { Archive } from "../../src/backup/format/archive.ts";
import { Encryption, WrongKeyError } from "../../src/backup/format/encryption.ts";
import { backupSettings, restoreSettings } from "../../src/backup/settings.ts";
import { checkKey } from "../../src/backup/weak-key.ts";
import { listBackup, openCluster, recoverCluster, verifyBackup } from "../../src/index.ts";
import { settingsOf } from "../../src/settings/settings.ts";
import { gatewaySettings } from "../../src/tokens/token-options.ts";

const random = (seed, encoding = "hex") => createHash("sha256").update(String(seed)).digest(encoding);
const [a, b, key] = [random("a"), random("b"), random("key")];
const code = "CLUSTER_OPTION";
const env = {
  COTERIE_BACKUP_URL: "s3://shop",
  COTERIE_BACKUP_KEY: key,
  AWS_ACCESS_KEY_ID: "id",
  AWS_SECRET_ACCESS_KEY: "secret",
};
const backupWith = (more) => backupSettings(undefined, { ...env, ...more });
const archiveIn = (options) =>
  new Archive(backupSettings(options), systemClock(), new AbortController().signal);
const scopesIn = (tokens) => gatewaySettings({ tokens }).declared.map(({ scopes }) => scopes.join(" "));

/** Resolves once `act` has caused this warning. */
async function warns(pattern, act) {
  const { promise, resolve } = Promise.withResolvers();
  const listener = ({ message }) => pattern.test(message) && resolve();
  process.on("warning", listener);
  await Promise.all([act(), promise]).finally(() => process.off("warning", listener));
}

test("no name, label or misspelled scope becomes a token", (t) => {
  const names = [
    ...[
      "send-welcome-email",
      "SEND_WELCOME_EMAIL",
      "sendwelcomeemail",
      "sendSMSToUserById",
      "exportCSVToSFTPJob",
    ],
    ...["sync-crm-to-s3-v2", "config/production/", "refresh-access-token", "export-tenant-1234567890"],
  ];
  const mistakes = names.flatMap((name) => [
    ...[",", ", ", " ", ";", ",\n", ": "].map((gap) => `${a} jobs:write:mail${gap}${name}`),
    ...[`${a} jobs:write ${name}`, `${a} jobs:write,${name}`, `${a} jobs:write:mail,${name} store:read`],
    ...[`${a} ${name}`, `${name} ${a} store:read`, [`${a} jobs:write:mail`, name]],
  ]);
  for (const tokens of [
    ...mistakes,
    ...["tenant-5f3a9c1e7b2d", "v2/eu-west-1/k8s/"].map((id) => `${a} jobs:write:mail,${id}`),
    `${a},jobs.write.mailing`,
    `${a} store:read all`,
    `${a} store:read:t/${b},t/${key}`,
  ]) {
    const { message } = t.throws(() => scopesIn(tokens), { code }, String(tokens));
    t.false(message.includes(a));
  }
  t.throws(() => gatewaySettings({ tokens: a, scopes: ["store:read"] }), { code });
});

test("lists of real tokens keep their meaning", (t) => {
  for (const gap of [",", ", ", " ", ";", "\n"]) {
    t.deepEqual(scopesIn([a, b, "store:read", "store:write:x"].join(gap)), [
      "all",
      "store:read store:write:x",
    ]);
  }
  for (let i = 0; i < 100; i++)
    for (const encoding of ["hex", "base64", "base64url"])
      t.deepEqual(scopesIn(`${a} store:read:x,${random(i, encoding)}`), ["store:read:x", "all"]);
});

test("a backup's URL that cannot mean a folder is refused", (t) => {
  for (const url of [
    "off",
    "False",
    "undefined",
    "10.0.0.5:/backups",
    "me@nas:b",
    "s3//shop",
    '"s3://shop',
    "shop.s3.amazonaws.com/a",
  ])
    t.throws(() => backupWith({ COTERIE_BACKUP_URL: url }), { code, message: /s3:\/\/BUCKET/ }, url);
  for (const url of [" s3://shop\n", '"s3://shop"'])
    t.is(backupSettings({ url }, env).bucket.url, "s3://shop");
});

test("a relative backup folder and a retention in seconds are refused", (t) => {
  t.throws(() => backupWith({ COTERIE_BACKUP_URL: "shop/production" }), { code, message: /relative path/ });
  t.throws(() => backupWith({ COTERIE_BACKUP_RETENTION_MS: "7776000" }), { code, message: /write 90d/ });
  t.is(backupWith({ COTERIE_BACKUP_RETENTION_MS: "7776000ms" }).retentionMs, 7_776_000);
});

test.serial(
  "mistakes stop a first start before it creates its folder, and stored data still opens [slow]",
  async (t) => {
    const [root, before] = [mkdtempSync(join(tmpdir(), "settings-")), process.cwd()];
    t.teardown(() => rmSync(root, { recursive: true }));
    const directory = join(root, "data");
    const run = async (variables, options = {}) => {
      Object.assign(process.env, variables);
      try {
        await (await openCluster({ directory, log() {}, ...options })).close();
      } finally {
        for (const name of Object.keys(variables)) delete process.env[name];
      }
    };
    const weak = { url: join(root, "weak"), key: `/run/secrets/${a}` };
    const forRestores = { COTERIE_RESTORE_AT: "2025-01-31T14:05:00Z", COTERIE_RESTORE_PAUSED: "true" };
    for (const [variables, options, message] of [
      [{ COTERIE_BACKUP_KEY: key }, {}, /COTERIE_BACKUP_URL is not/],
      [forRestores, {}, /COTERIE_RESTORE_AT would be ignored/],
      [{ COTERIE_RESTORE_PAUSED: "true" }, { restore: join(root, "file") }, /not a continuous backup/],
      [{}, { backup: weak }, /BACKUP_KEY\) is the path/],
      [{}, { backup: { url: weak.url, key, retention: 1 } }, /retention/],
      [{}, { queues: { leaseMS: 1 } }, /leaseMS/],
      [{}, { documents: { authorise() {} } }, /authorise/],
      [{}, { seed: [] }, /seed/],
    ]) {
      await t.throwsAsync(run(variables, options), { code, message });
      t.false(existsSync(directory));
    }
    await run({ COTERIE_BACKUP_KEY: key, ...forRestores }, { inMemory: true });
    await warns(/unmounted is on the same disk/, () =>
      run({}, { backup: { url: join(root, "unmounted"), key } }),
    );
    await run({ COTERIE_BACKUP_KEY: key, ...forRestores }, { backup: false });

    await archiveIn(weak).claim(2, { writer: "", marks: [] });
    await warns(/BACKUP_KEY\) is the path/, () => checkKey(backupSettings(weak), true));
    mkdirSync(join(root, "off/log"), { recursive: true });
    process.chdir(root);
    t.teardown(() => process.chdir(before));
    await warns(/local folder .*off/, () =>
      t.truthy(backupWith({ COTERIE_BACKUP_URL: "off" }), "an existing backup goes on"),
    );
    mkdirSync("restored/branches", { recursive: true });
    t.truthy(backupWith({ COTERIE_BACKUP_URL: "restored" }), "also once its first branch is pruned");
  },
);

test("a node refuses an unknown option of the store before it founds anything", async (t) => {
  await t.throwsAsync(openCluster({ inMemory: true, store: { shard: 3 } }), {
    code,
    message: /Did you mean shards/,
  });
});

test("the calls that open a service refuse its options, and ready a misspelled one", async (t) => {
  await using cluster = await openCluster({ inMemory: true, log() {} });
  await t.throwsAsync(cluster.documents({ authorize: () => "read" }), { code, message: /to openCluster/ });
  await t.throwsAsync(cluster.store({ shards: 3 }), { code });
  await t.throwsAsync(cluster.ready({ allVoter: true }), { code, message: /Did you mean allVoters/ });
});

test("the functions for operators refuse unknown options", async (t) => {
  for (const call of [listBackup, verifyBackup, recoverCluster])
    await t.throwsAsync(call({ folder: "data" }), { code, message: /has no option "folder"/ });
});

test.serial("a backup can be verified where the cluster's name has quotes [slow]", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "settings-"));
  t.teardown(() => rmSync(root, { recursive: true }));
  const backup = { url: join(root, "backup"), key, intervalMs: 100 };
  const node = await openCluster({ directory: join(root, "data"), backup, log() {} });
  await (await node.store()).put("key", "value");
  await node.close();
  process.env.COTERIE_CLUSTER = '"shop"';
  t.teardown(() => delete process.env.COTERIE_CLUSTER);
  t.like(await verifyBackup(backup), { problems: [], restored: { keys: 1 } });
});

test("each form of a key opens the objects of the other forms", (t) => {
  const forms = [key, `${key}\n`, `\uFEFF${key} \r\n`, `"${key}"\n`].map((form) => new Encryption(form));
  const other = new Encryption(a);
  for (const writer of forms) {
    const sealed = writer.seal("name", [Buffer.from("data")]);
    for (const reader of forms) {
      t.is(String(reader.open("name", sealed, "it")), "data");
      t.throws(() => reader.open("other", sealed, "it"), { message: /damaged/ });
    }
    t.throws(() => other.open("name", sealed, "it"), { instanceOf: WrongKeyError });
  }
});

test("times, durations, switches and empty values are read as people type them", (t) => {
  for (const text of ["30d", "30 days", "2_592_000_000", "2.592e9"])
    t.is(backupWith({ COTERIE_BACKUP_RETENTION_MS: text }).retentionMs, 30 * 86_400_000);
  const typed = { ...env, COTERIE_RESTORE_AT: "2025-01-31 14:05:00 UTC", COTERIE_RESTORE_PAUSED: "True" };
  t.like(restoreSettings({}, {}, typed), { at: Date.UTC(2025, 0, 31, 14, 5), paused: true });
  const later = new Date(Date.now() + 1_800_000);
  for (const at of [later, later.getTime(), later.toISOString()])
    t.throws(() => restoreSettings({ at }, {}, env), { code, message: /future/ });
  for (const name of ["FOUNDERS", "SECRET", "PREVIOUS_SECRET", "PEER_CERT"])
    t.deepEqual(settingsOf({}, { [`COTERIE_${name}`]: '""' }), settingsOf({}, {}));
});
