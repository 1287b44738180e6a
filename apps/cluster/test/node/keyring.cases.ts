import { chmod, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { keygen } from "../../src/commands/keygen.ts";
import { makeKeys, readKeys } from "../../src/keys/keyring.ts";

test("every node reads its own key pair and all public keys", async (t) => {
  const keys = temporaryFolder(t);
  await makeKeys(keys, ["n1", "n2"]);
  const [one, two] = [await readKeys(keys, "n1"), await readKeys(keys, "n2")];
  t.deepEqual([...one.peers], [...two.peers]);
  t.is(one.peers.get("n2"), two.publicKey);
  t.not(one.secretKey, two.secretKey);
  // Windows has no permission bits.
  if (process.platform !== "win32") t.is((await stat(join(keys, "n1.secret.json"))).mode & 0o777, 0o600);
});

test("a key is added for a new node, and no secret is overwritten", async (t) => {
  const keys = temporaryFolder(t);
  const said: string[] = [];
  await keygen(["n1"], keys, (line) => said.push(line));
  const before = await readFile(join(keys, "n1.secret.json"), "utf8");
  await keygen(["n1", "n2"], keys, (line) => said.push(line));
  t.is(await readFile(join(keys, "n1.secret.json"), "utf8"), before);
  t.deepEqual([...(await readKeys(keys, "n1")).peers.keys()], ["n1", "n2"]);
  t.true(said.includes("n1 has a key already: kept"));
});

test("errors about key files name the file and say what to do", async (t) => {
  const keys = temporaryFolder(t);
  const refused = (message: RegExp) => t.throwsAsync(readKeys(keys, "n1"), { code: "KEY_FILE", message });
  await refused(/n1\.secret\.json does not exist: make keys with: coterie keygen n1 --keys /);
  await makeKeys(keys, ["n1"]);
  const [secret, trusted] = [join(keys, "n1.secret.json"), join(keys, "trusted.json")];
  await chmod(secret, 0o644);
  if (process.platform !== "win32") await refused(/can be read by others: chmod 600/);
  await chmod(secret, 0o600);
  const good = await readFile(trusted, "utf8");
  for (const bad of ["", "[]", "{}", '{"n1": 7}']) {
    await writeFile(trusted, bad);
    await refused(/trusted\.json/);
    await t.throwsAsync(makeKeys(keys, ["n2"]), { code: "KEY_FILE" }, "it is not overwritten");
  }
  await writeFile(trusted, good.replace(/: "[^"]+"/, `: "${"x".repeat(40)}"`));
  await refused(/has a different key for n1/);
  await writeFile(secret, "{}");
  await refused(/has no publicKey and secretKey/);
});
