import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import test from "ava";
import { freePort, freePortRange, temporaryFolder, until } from "../src/index.ts";

test("until awaits its condition, and names one that stays false", async (t) => {
  let calls = 0;
  await until(async () => ++calls === 3);
  t.is(calls, 3);
  await t.throwsAsync(
    until(() => calls === 4, 5),
    { message: /calls === 4/ },
  );
});

test("a range of ports has none that is in use or was handed out", async (t) => {
  const given = await freePort();
  const server = createServer().listen(given + 2, "127.0.0.1");
  t.teardown(() => server.close());
  // If this fails, another process uses the port.
  await once(server, "listening").catch(() => {});
  const first = await freePortRange(3);
  t.true(first > given + 2 || first + 2 < given);
});

test("a temporary folder is removed with its files", async (t) => {
  const teardowns = [];
  const folder = temporaryFolder({ teardown: (remove) => teardowns.push(remove) });
  writeFileSync(`${folder}/file`, "");
  await teardowns[0]();
  t.false(existsSync(folder));
});
