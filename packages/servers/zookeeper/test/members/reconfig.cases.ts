import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { createZooKeeper } from "../../src/index.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { ask, Client, reading } from "../support/client.ts";

const asking = (joining: string, leaving: string, members = "", from = -1): JuteWriter =>
  new JuteWriter().text(joining).text(leaving).text(members).long(from);

test.serial("clients with permission can add a server and remove the first one", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-zookeeper-"));
  const common = { log: createRaft, port: 0, tickMs: 500, words: ["*"], reconfig: true };
  const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
  {
    await using first = await createHost({
      id: "1",
      listen: "tcp://127.0.0.1:*",
      directory: join(directory, "1"),
    });
    await using second = await createHost({
      id: "2",
      listen: "tcp://127.0.0.1:*",
      directory: join(directory, "2"),
    });
    first.transport.connect("2", second.transport.address);
    second.transport.connect("1", first.transport.address);
    const line = (host: typeof first): string =>
      `${host.transport.address.replace("tcp://", "")}:3888:participant;127.0.0.1:2181`;
    const configuration = `server.1=${line(first)}\nversion=0`;
    const options = { ...common, configuration, superDigest };
    await using old = await createZooKeeper(first, { ...options, voters: ["1"] });
    await using joining = await createZooKeeper(second, { ...options, voters: [] });
    await using client = await Client.connect(old.address, 10_000);
    await client.create("/a", "x");

    const two = `server.2=${line(second)}`;
    t.is((await client.call(op.reconfig, asking(two, ""))).error, -102);
    await client.call(op.auth, new JuteWriter().int(0).text("digest").text("super:test"));
    t.is((await client.call(op.reconfig, asking("invalid", ""))).error, -8);
    t.is((await client.call(op.reconfig, asking(two, "", "", 7))).error, -103);

    const { error, record } = await client.call(op.reconfig, asking(two, ""));
    t.is(error, 0);
    const shown = Buffer.from(record.buffer()!).toString();
    t.regex(shown, new RegExp(`^server\\.1=.*\\n${two}\\nversion=[0-9a-f]+$`));
    await using other = await Client.connect(joining.address, 10_000);
    t.is((await other.call(op.getData, reading("/a"))).error, 0);

    t.is((await other.call(op.auth, new JuteWriter().int(0).text("digest").text("super:test"))).error, 0);
    t.is((await other.call(op.reconfig, asking("", "1"))).error, 0);
    t.is((await other.create("/b")).error, 0);
    t.regex(await ask(joining.address, "srvr"), /Mode: standalone/);
  }
  await rm(directory, { recursive: true });
});
