// Which ACLs and paths are valid, and which clients an ACL admits.
import test from "ava";
import { allows, normalizedAcl, Perms, superUser } from "../../src/core/acl.ts";
import { checkPath } from "../../src/core/paths.ts";

const client = { scheme: "ip", id: "127.0.0.1" };
const ann = { scheme: "digest", id: "ann:hash" };
const proved = [client, ann, { scheme: "sasl", id: "bob" }];

for (const [scheme, id, expected] of [
  ["world", "anyone", "all"],
  ["world", "someone", "invalid"],
  ["digest", "ann:hash", "all"],
  ["digest", "ann:other", "none"],
  ["digest", "ann", "invalid"],
  ["ip", "127.0.0.1", "all"],
  ["ip", "127.0.0.2", "none"],
  ["ip", "127.0.0.2/8", "all"],
  ["ip", "126.0.0.1/8", "none"],
  ["ip", "127.0.0.0/32", "none"],
  ["ip", "0.0.0.0/0", "all"],
  ["ip", "::1", "none"],
  ["ip", "127.0.0.1/33", "invalid"],
  ["ip", "127.0.0.1/x", "invalid"],
  ["ip", "127.0.0.256", "invalid"],
  ["ip", "127.0.1", "invalid"],
  ["sasl", "bob", "all"],
  ["sasl", "", "invalid"],
  ["x509", "bob", "none"],
  ["unknown", "x", "invalid"],
])
  test(`an ACL with ${scheme}:${id}: ${expected}`, (t) => {
    const acl = [{ perms: Perms.write, scheme, id }];
    if (expected === "invalid") return void t.throws(() => normalizedAcl(acl, proved), { message: /-114/ });
    t.deepEqual(normalizedAcl([...acl, ...acl], proved), acl);
    t.is(allows(acl, Perms.write, proved), expected === "all");
    t.false(allows(acl, Perms.read, proved));
    t.true(allows(acl, Perms.read, [superUser]));
  });

test("an ACL needs every entry to be valid, and keeps entries that differ", (t) => {
  const entry = (perms, scheme, id) => ({ perms, scheme, id });
  const all = [
    entry(1, "digest", "a:b"),
    entry(2, "digest", "a:b"),
    entry(1, "digest", "a:c"),
    entry(1, "sasl", "a:b"),
  ];
  t.deepEqual(normalizedAcl(all, proved), all);
  t.deepEqual(normalizedAcl([entry(1, "auth", "")], proved), [
    entry(1, "digest", "ann:hash"),
    entry(1, "sasl", "bob"),
  ]);
  for (const acl of [[], [...all, entry(1, "unknown", "")], [entry(1, "auth", "")]])
    t.throws(() => normalizedAcl(acl, [client]), { message: /-114/ });
});

test("paths", (t) => {
  for (const path of ["/", "/a", "/a/.b", "/a/b..", "/...", "/ä ö"]) t.notThrows(() => checkPath(path), path);
  for (const path of [
    "",
    "a",
    "/a/",
    "//a",
    "/a//b",
    "/.",
    "/..",
    "/a/.",
    "/a/../b",
    "/a\u0000",
    "/\u007f",
    "/\uf8ff",
  ])
    t.throws(() => checkPath(path), { message: /-8/ }, path);
});

test("a network never admits an address of IPv6, and ends exactly at its last bit", (t) => {
  const admits = (id, address) =>
    allows([{ perms: 1, scheme: "ip", id }], 1, [{ scheme: "ip", id: address }]);
  t.deepEqual(
    ["::1", "200.0.0.127", "200.0.0.128", "72.0.0.1"].map((address) => admits("200.0.0.0/25", address)),
    [false, true, false, false],
  );
  t.throws(() => normalizedAcl([{ perms: 1, scheme: "auth", id: "" }], [client, superUser]), {
    message: /-114/,
  });
});
