import test from "ava";
import * as change from "../../src/access/accounts.ts";
import { Rights } from "../../src/access/rights.ts";
import { encodeShared, readShared } from "../../src/access/shared-state.ts";
import { Tokens } from "../../src/access/tokens.ts";

const { read, write, readWrite } = change.permissions;
const refused = (act: () => unknown): string => {
  try {
    act();
    return "done";
  } catch (error) {
    return (error as Error).message.replace("etcdserver: ", "");
  }
};
const one = (key: string) => ({ from: key, to: `${key}\0` });

/** The users root and ann. ann may read a to d and everything from x on, and write only b. */
function accountsOf(): change.Accounts {
  let accounts = change.addUser(change.noAccounts, "root", "hash", 1);
  accounts = change.grantRole(accounts, "root", "root");
  accounts = change.addRole(change.addUser(accounts, "ann", "hash", 2), "reader");
  for (const [type, key, end] of [
    [read, "a", "c"],
    [read, "c", "d"],
    [readWrite, "b", ""],
    [read, "x", "\0"],
  ] as const)
    accounts = change.grantPermission(accounts, "reader", { type, key, end });
  return change.enable(change.grantRole(accounts, "ann", "reader"));
}

test("a user has the permissions of its roles, also across adjacent ranges", (t) => {
  const ann = new Rights(accountsOf(), "ann");
  const cases = [
    [() => ann.requireRead({ from: "a", to: "d" }), "done"],
    [() => ann.requireRead({ from: "a", to: "d\0" }), "permission denied"],
    [() => ann.requireRead({ from: "y", to: null }), "done"],
    [() => ann.requireRead({ from: "", to: null }), "permission denied"],
    [() => ann.requireWrite(one("b")), "done"],
    [() => ann.requireWrite(one("b\0")), "permission denied"],
    [() => ann.requireRoot(), "permission denied"],
    [() => ann.requireOwn("ann"), "done"],
    [() => ann.requireOwn("root"), "permission denied"],
    [() => ann.requireOwn("", "reader"), "done"],
    [() => new Rights(accountsOf(), "root").requireWrite({ from: "", to: null }), "done"],
    [() => new Rights(accountsOf(), undefined).requireRead(one("a")), "user name is empty"],
    [() => new Rights(change.disable(accountsOf()), undefined).requireWrite(one("z")), "done"],
  ] as const;
  for (const [i, [act, outcome]] of cases.entries()) t.is(refused(act), outcome, `case ${i}`);
});

test("changes that would lock out root are rejected, and a deleted role is removed from its users", (t) => {
  const accounts = accountsOf();
  t.is(
    refused(() => change.enable(change.noAccounts)),
    "root user does not exist",
  );
  t.is(
    refused(() => change.deleteUser(accounts, "root")),
    "invalid auth management",
  );
  t.is(
    refused(() => change.revokeRole(accounts, "root", "root")),
    "invalid auth management",
  );
  t.is(
    refused(() => change.grantRole(accounts, "ann", "none")),
    "role name not found",
  );
  t.is(
    refused(() => change.addUser(accounts, "ann", null, 3)),
    "user name already exists",
  );
  t.deepEqual(change.userOf(change.deleteRole(accounts, "reader"), "ann").roles, []);
});

test("the shared state is read as it was written, with any bytes and names", (t) => {
  const accounts = change.grantPermission(change.addRole(accountsOf(), "größe"), "größe", {
    type: write,
    key: "\xff\0",
    end: "",
  });
  const members = new Map([["a", { clientUrls: ["http://127.0.0.1:1"], peerUrls: [] }]]);
  const shared = { accounts, seal: "seal", members, alarms: [] };
  t.deepEqual(readShared(encodeShared(shared)), shared);
});

test("a token stays valid while it is used, however many others there are", (t) => {
  let now = 0;
  const tokens = new Tokens({ now: () => now, wall: () => now, wake: () => () => {} });
  const accounts = change.addUser(change.noAccounts, "ann", null, 1);
  const own = tokens.issue("ann", accounts, "secret");
  for (let i = 0; i < 12_000; i++) {
    now += 50;
    tokens.userOfToken(tokens.issue("ann", accounts, "secret"), accounts, "secret");
    if (i % 1_000 === 0) t.is(tokens.userOfToken(own, accounts, "secret"), "ann", `${now}`);
  }
  now += 300_001;
  t.is(tokens.userOfToken(own, accounts, "secret"), undefined);
});

test("authentication needs a user root with the role root, and a revoked role is gone", (t) => {
  const { addRole, addUser, enable, grantRole, noAccounts, revokeRole } = change;
  t.is(
    refused(() => enable(noAccounts)),
    "root user does not exist",
  );
  const user = addUser(addRole(noAccounts, "one"), "root", null, 1);
  t.is(
    refused(() => enable(user)),
    "root user does not have root role",
  );
  const both = grantRole(grantRole(user, "root", "one"), "root", "root");
  t.true(enable(both).isEnabled);
  t.deepEqual(revokeRole(both, "root", "one").users.get("root")!.roles, ["root"]);
});
