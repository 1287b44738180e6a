import { readFileSync } from "node:fs";
import { Machine } from "@coterie/store/internal/face";
import test from "ava";
import { readShared } from "../src/access/shared-state.ts";

interface Stored {
  readonly commands: readonly (readonly [time: number, command: string])[];
  readonly snapshot: string;
}

const { commands, snapshot }: Stored = JSON.parse(
  readFileSync(new URL("stored/9b6670d.json", import.meta.url), "utf8"),
);

test("users, members and transactions of the first release open from a log and from a snapshot", async (t) => {
  const [replayed, restored] = [new Machine(), new Machine()];
  for (const [i, [time, command]] of commands.entries())
    replayed.apply(replayed.commands.decode(Buffer.from(command, "base64")), { index: i + 1, time });
  await restored.restore(
    (async function* () {
      yield Buffer.from(snapshot, "base64");
    })(),
  );
  for (const { state } of [replayed, restored]) {
    t.deepEqual(
      [...state.keyspace.in({ from: "", to: null })].map(({ key, value, revision }) => [
        key,
        value,
        revision,
      ]),
      [
        ["a", "1", 2],
        ["b", "2", 3],
        ["c", "3", 3],
      ],
    );
    t.is(state.kept.changes, 1);
    const { accounts, seal, members } = readShared(state.kept.text);
    t.is(seal, "seal");
    t.true(accounts.isEnabled);
    t.deepEqual(accounts.users.get("root"), { password: "scrypt:c2FsdA:aGFzaA", roles: ["root"], since: 1 });
    t.deepEqual(accounts.users.get("größe")?.roles, ["reader"]);
    t.deepEqual(accounts.roles.get("reader"), [{ type: 2, key: "\xff\0", end: "\0" }]);
    t.is(members.get("a")?.wanted, "voter");
  }
});
