// The settings that commands pass to a host: the data folder, the secret file and the options.
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import { keysFromSecret } from "@coterie/transport";
import test from "ava";
import { createHost, dataFolderOf, keysFromSecretFile } from "../src/index.ts";

/** Returns the path, whether it is new, and the kinds of warnings. */
function read(given) {
  const warnings = [];
  const { path, isNew } = dataFolderOf(given, (text) =>
    warnings.push(/Move|read as|not replaced/.exec(text)[0]),
  );
  return [path, isNew, warnings.join()];
}

test("a new data folder is read without quotes and comments, and is refused in an accidental place", async (t) => {
  const root = temporaryFolder(t);
  const absent = root.split(/[/\\]/).at(-1);
  for (const [given, path, warning] of [
    [root, root, ""],
    [`"${root}" # the data`, root, "read as"],
    [`~/${absent}`, `${homedir()}/${absent}`, "read as"],
    [`~${absent}`, `~${absent}`, ""],
  ])
    t.deepEqual(read(given), [path, true, warning]);
  for (const given of ["", '""', `"${root}`, "$DATA/a", "%DATA%", `${root}/$NODE`])
    t.throws(() => read(given), { name: "OptionError" }, given);
});

test("a node keeps the folder that has its data, even if only one copy of its identity is left", async (t) => {
  for (const name of ["identity", "identity.mirror"]) {
    const meant = join(temporaryFolder(t), "data");
    const given = `${meant} # comment`;
    for (const [used, warning] of [
      [meant, "read as"],
      [given, "Move"],
    ]) {
      await mkdir(join(used, "host"), { recursive: true });
      await writeFile(join(used, "host", name), "");
      t.deepEqual(read(given), [used, false, warning]);
    }
  }
});

test("a secret file gives the keys of its text without white space, and never those of no secret [slow]", async (t) => {
  const [file, secret] = [join(temporaryFolder(t), "secret"), "correct horse battery stäple"];
  await t.throwsAsync(keysFromSecretFile(file), { name: "HostOptionError" });
  await writeFile(file, " \n");
  await t.throwsAsync(keysFromSecretFile(file), { name: "HostOptionError" });
  await writeFile(file, ` ${secret}\r\n`);
  t.deepEqual(await keysFromSecretFile(file), keysFromSecret(secret));
});

test("invalid options are refused before the folder belongs to a node", async (t) => {
  const directory = temporaryFolder(t);
  const options = { id: "a", listen: "tcp://127.0.0.1:*", directory };
  const wrong = [
    { directory: "" },
    { cluster: "" },
    { cluster: "c".repeat(65) },
    { peers: [] },
    { peers: null },
  ];
  for (const given of [null, ...wrong.map((one) => ({ ...options, ...one }))])
    await t.throwsAsync(createHost(given), { name: "HostOptionError" });
  t.deepEqual(await readdir(directory), []);
});

test("a secret file gives the same keys in UTF-16, and is refused if it is not text", async (t) => {
  const [file, secret] = [join(temporaryFolder(t), "secret"), "3f9a1c7e5b2d4860é\uFFFD"];
  const utf16 = Buffer.from(`\uFEFF${secret}\r\n`, "utf16le");
  await writeFile(file, utf16);
  t.deepEqual(await keysFromSecretFile(file), keysFromSecret(secret));
  const refusal = { name: "HostOptionError", message: /is not text/ };
  for (const bytes of [Buffer.from(secret, "latin1"), utf16.subarray(0, -1), `${secret}\0`]) {
    await writeFile(file, bytes);
    await t.throwsAsync(keysFromSecretFile(file), refusal);
  }
  await writeFile(file, secret);
  await writeFile(`${file}.previous`, Buffer.from(secret, "latin1"));
  await t.throwsAsync(keysFromSecretFile(file), refusal);
});
