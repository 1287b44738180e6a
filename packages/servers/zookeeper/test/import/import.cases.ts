import test from "ava";
import { op } from "../../src/core/codes.ts";
import { ZooKeeperImportError } from "../../src/index.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { Client, deleting, reading, setting } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";
import { readAll } from "../support/read-all.ts";

const secret = "ann:secret";

test.serial(
  "an import is complete: data, versions, times, ACLs, and the next sequential number [slow]",
  async (t) => {
    await using before = await Ensemble.start(1, { tickMs: 2_000 });
    await using client = await Client.connect(before.addresses[0]!, 40_000);
    await client.create("/queue");
    for (let i = 0; i < 3; i++) await client.create("/queue/n-", `${i}`, 2);
    await client.call(op.delete, deleting("/queue/n-0000000000"));
    await client.call(op.setData, setting("/queue", "changed"));
    await client.create("/mine", "", 1);
    await client.create("/large", "x".repeat(400_000));
    client.send(op.auth, new JuteWriter().int(0).text("digest").buffer(Buffer.from(secret)), -4);
    await client.answer();
    const onlyMine = new JuteWriter().text("/own").text("").int(1).int(31).text("auth").text("").int(0);
    t.is((await client.call(op.create, onlyMine)).error, 0);

    await using after = await Ensemble.start(1, { tickMs: 2_000 });
    const [address] = before.addresses;
    await t.throwsAsync(after.server(0).importFrom(address!), {
      instanceOf: ZooKeeperImportError,
      message: /\/own may not be read/,
    });
    // An interrupted import can be repeated.
    const imported = await after.server(0).importFrom(address!, { auths: [secret] });
    t.like(imported, { ephemerals: 1, hasChanged: false });
    const there = await readAll(address!, [secret]);
    t.is(there.length, 6);
    t.deepEqual(await readAll(after.addresses[0]!, [secret]), there);

    await using other = await Client.connect(after.addresses[0]!);
    t.is((await other.create("/queue/n-", "", 2)).record.text(), "/queue/n-0000000003");
    t.is((await other.call(op.exists, reading("/mine"))).error, -101);
    await t.throwsAsync(after.server(0).importFrom(address!, { auths: [secret] }), {
      message: /already have nodes/,
    });
    await t.throwsAsync(after.server(0).importFrom("nowhere"), { message: /must be HOST:PORT/ });
  },
);
